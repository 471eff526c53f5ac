// A virtualised list that renders only the visible rows and a margin. It anchors to a row instead of a pixel offset, so
// the anchored row stays in place when rows around it are added, removed or resized.
import { useEffect, useLayoutEffect, useReducer, useRef } from 'preact/hooks';

export type Key = string | number;

type Alignment = 'top' | 'middle';

/**
 * The anchor: the end of the list, or a row whose bottom edge is `at` pixels below the top of the viewport. `goal` is a
 * position that the row could not reach because the list ended. The list stays at its end until the row gets there.
 */
export type Anchor = 'end' | { key: Key; at: number | Alignment; goal?: Alignment };

/** The assumed height of unmeasured rows. The error is corrected while they are off screen. */
const ESTIMATED_ROW_PX = 48;
/** How far beyond the viewport rows are rendered, and how close their end may come before more are rendered. */
const OVERSCAN_PX = 480;
const MIN_OVERSCAN_PX = 360;
/**
 * The number of rows added per frame, so that input never waits for a long render. The first rows are the slowest to
 * render, a scrolling list must keep up, and a list that has scrolled past its rows must catch up.
 */
const ROWS_PER_FRAME = { first: 2, still: 4, moving: 6, behind: 12 };
/** Within this distance of the end, the list scrolls to show newly added rows. */
const FOLLOW_PX = 60;
/** After scrolling, the list counts as near its end within this distance. */
const NEAR_END_PX = 200;
/** The list counts as at rest after this long without scrolling. */
const REST_MS = 150;

export class AnchoredList {
  /** The index range of the rendered rows. `last` is exclusive. */
  first = 0;
  last = 0;
  /** Whether the end of the list is visible, or nearly visible. */
  isNearEnd = true;
  /** Whether the user has scrolled the list. */
  wasMoved = false;
  private keys: readonly Key[] = [];
  private hadNewest = false;
  private readonly heights = new Map<Key, number>();
  private scroller: HTMLElement | undefined;
  private rows: HTMLElement | undefined;
  /** The height of the padding that replaces the rows above `first`. */
  private above = 0;
  /** The last observed `scrollTop`. */
  private top = 0;
  private moving: ReturnType<typeof setTimeout> | undefined;
  private next: number | undefined;

  constructor(
    private currentAnchor: Anchor,
    private readonly render: () => void,
    /** Called when the user stops scrolling. */
    private readonly onRest: () => void,
  ) {}

  get anchor(): Anchor {
    return this.currentAnchor;
  }

  /** Sets the current rows. Called just before they are rendered. */
  setKeys(keys: readonly Key[], hasNewest: boolean, held?: Key): void {
    if (keys.at(-1) !== this.keys.at(-1) && this.scroller) {
      const { scrollHeight, scrollTop, clientHeight } = this.scroller;
      const isNear = scrollHeight - scrollTop - clientHeight < FOLLOW_PX;
      // Follow new messages at the end, but keep the position when the added rows are just another page of history.
      if (this.hadNewest && isNear) this.currentAnchor = held === undefined ? 'end' : this.anchorUpTo(held);
      else if (!this.hadNewest && this.currentAnchor === 'end') this.currentAnchor = this.anchorInView(false);
    }
    const [start, end] = [this.keys[this.first], this.keys[this.last - 1]];
    this.keys = keys;
    this.hadNewest = hasNewest;
    const [top, bottom] = this.range(0);
    const [first, last] = this.range(OVERSCAN_PX);
    // Grow from the rendered range, or from the anchor row after a long jump.
    const anchorIndex = this.currentAnchor === 'end' ? keys.length - 1 : this.indexOf(this.currentAnchor.key);
    let [from, to] = [Math.max(0, anchorIndex), anchorIndex + 1];
    if (start !== undefined && end !== undefined) {
      const [was, until] = [this.indexOf(start), this.indexOf(end) + 1];
      if (was < bottom && until > top) [from, to] = [Math.min(from, was), Math.max(to, until)];
    }
    const pace = top < from || bottom > to ? 'behind' : 'moving';
    const state = !this.scroller ? 'first' : this.moving ? pace : 'still';
    const step = ROWS_PER_FRAME[state] / (first < from && last > to ? 2 : 1);
    this.first = Math.max(first, from - step);
    this.last = Math.min(last, to + step);
    if (this.first > first || this.last < last) this.scheduleRender();
  }

  /** Follows new rows until this row reaches the top. If it is above the viewport already, keeps the position. */
  private anchorUpTo(key: Key): Anchor {
    const inView = this.anchorInView(false);
    return inView !== 'end' && this.indexOf(inView.key) > this.indexOf(key) ? inView : { key, at: 'top' };
  }

  show(anchor: Anchor): void {
    this.currentAnchor = anchor;
    clearTimeout(this.moving);
    this.moving = undefined;
    this.render();
  }

  /** Scrolls only if the row is not completely visible. */
  reveal(key: Key): void {
    const row = this.rowOf(key);
    if (!row || !this.scroller) return this.show({ key, at: 'middle' });
    const [box, edge] = [row.getBoundingClientRect(), this.scroller.getBoundingClientRect()];
    const offset = box.top < edge.top ? box.top - edge.top : Math.max(0, box.bottom - edge.bottom);
    if (offset) this.scroller.scrollTop += offset;
  }

  /** Returns the indexes of the first and last readable rows on screen, or undefined if there are none. */
  visibleRange(): [first: number, last: number] | undefined {
    if (!this.scroller || !this.rows) return undefined;
    const edge = this.scroller.getBoundingClientRect();
    const seen = [...this.rows.children].flatMap((row, at) => {
      const { top, bottom } = row.getBoundingClientRect();
      return bottom > edge.top && bottom <= edge.bottom + ESTIMATED_ROW_PX / 2 && top < edge.bottom
        ? this.first + at
        : [];
    });
    return seen.length ? [seen[0] as number, seen.at(-1) as number] : undefined;
  }

  /** Attaches the list to its elements. Returns a function that detaches it. */
  attach(scroller: HTMLElement, rows: HTMLElement): () => void {
    this.scroller = scroller;
    this.rows = rows;
    const observer = new ResizeObserver(() => this.restoreAnchor());
    observer.observe(scroller);
    observer.observe(rows);
    const scrolled = (): void => this.scrolled();
    scroller.addEventListener('scroll', scrolled, { passive: true });
    return () => {
      observer.disconnect();
      clearTimeout(this.moving);
      cancelAnimationFrame(this.next ?? 0);
      scroller.removeEventListener('scroll', scrolled);
    };
  }

  /**
   * Restores the anchor's position using the measured row heights. All writes precede all reads, because interleaving
   * them forces repeated layouts.
   */
  restoreAnchor(): void {
    const { scroller, rows, keys } = this;
    if (!scroller || !rows) return;
    // During a scroll gesture, adjust the top padding instead of `scrollTop`, since setting that would stop the scroll.
    const adjustsPadding = this.moving !== undefined && this.first > 0;
    if (!adjustsPadding || this.currentAnchor === 'end') this.pad(rows, this.sum(0, this.first));
    rows.style.paddingBottom = `${this.sum(this.last, keys.length)}px`;

    const edge = scroller.getBoundingClientRect();
    if (!edge.height) return;
    if (scroller.scrollTop !== this.top) this.syncScroll(scroller);
    const boxes = [...rows.children].map(row => row.getBoundingClientRect());
    for (const [at, { height }] of boxes.entries()) this.heights.set(keys[this.first + at] as Key, height);
    if (this.currentAnchor === 'end') {
      scroller.scrollTop = scroller.scrollHeight;
      this.top = scroller.scrollTop;
      return this.renderMoreIfNeeded(true);
    }
    const { key, goal } = this.currentAnchor;
    const at = goal ?? this.currentAnchor.at;
    const box = boxes[this.indexOf(key) - this.first];
    if (!box) return;
    // For a row that is taller than the viewport, show its start.
    const isHigh = box.height > edge.height;
    const target = typeof at === 'number' ? at : at === 'top' || isHigh ? box.height : (edge.height + box.height) / 2;
    const offset = box.bottom - edge.top - target;
    if (adjustsPadding && this.above > offset) {
      this.pad(rows, this.above - offset);
    } else {
      if (Math.abs(offset) >= 0.5) scroller.scrollTop += offset;
      const moved = scroller.scrollTop - this.top;
      this.top += moved;
      // The row is as close to its target as it can get, so anchor it at its current offset. A list that is too
      // short to scroll cannot hold a row in place, and a stale offset would leave its last rows unrendered.
      const now = { key, at: box.bottom - edge.top - moved };
      if (typeof at !== 'number') this.currentAnchor = offset - moved > 1 ? { ...now, goal: at } : now;
      else if (scroller.scrollHeight <= scroller.clientHeight) this.currentAnchor = now;
    }
    // A user who has not scrolled cannot know that a little is hidden.
    const nearPx = this.wasMoved ? NEAR_END_PX : ESTIMATED_ROW_PX / 2;
    this.renderMoreIfNeeded(scroller.scrollHeight - this.top - edge.height < nearPx);
  }

  private scrolled(): void {
    const { scroller } = this;
    if (!scroller || scroller.scrollTop === this.top) return;
    this.top = scroller.scrollTop;
    this.currentAnchor = this.anchorInView();
    this.setMoving();
    this.renderMoreIfNeeded(scroller.scrollHeight - this.top - scroller.clientHeight < NEAR_END_PX);
  }

  private setMoving(): void {
    this.wasMoved = true;
    clearTimeout(this.moving);
    this.moving = setTimeout(() => {
      this.moving = undefined;
      this.restoreAnchor();
      this.onRest();
    }, REST_MS);
  }

  /** Handles a scroll whose event has not been delivered yet. That event will then find nothing to do. */
  private syncScroll(scroller: HTMLElement): void {
    const moved = scroller.scrollTop - this.top;
    const isAtEnd = scroller.scrollHeight - scroller.scrollTop - scroller.clientHeight <= 2;
    // At the end of the list, the browser also scrolls by itself when rows shrink.
    if (!isAtEnd) this.setMoving();
    if (this.currentAnchor === 'end') {
      if (!isAtEnd && moved < 0) this.currentAnchor = this.anchorInView();
    } else if (typeof this.currentAnchor.at === 'number' && !(isAtEnd && moved < 0)) {
      this.currentAnchor = { key: this.currentAnchor.key, at: this.currentAnchor.at - moved };
    }
    this.top = scroller.scrollTop;
  }

  private anchorInView(mayBeEnd = true): Anchor {
    const { scroller, rows } = this;
    if (!scroller || !rows) return this.currentAnchor;
    const { scrollTop, clientHeight, scrollHeight } = scroller;
    if (mayBeEnd && scrollHeight - scrollTop - clientHeight <= 2) return 'end';
    const edge = scroller.getBoundingClientRect().top;
    for (const [at, row] of [...rows.children].entries()) {
      const { top, bottom } = row.getBoundingClientRect();
      if (bottom > edge && top < edge + clientHeight)
        return { key: this.keys[this.first + at] as Key, at: bottom - edge };
    }
    // The scroll bar was dragged to a region without rendered rows.
    let end = 0;
    const key = this.keys.find(key => {
      end += this.heightOf(key);
      return end > scrollTop;
    });
    return key === undefined ? 'end' : { key, at: end - scrollTop };
  }

  private rowOf(key: Key): Element | undefined {
    return this.rows?.children[this.indexOf(key) - this.first];
  }

  /** Returns a row's index. If the row is gone, returns the index of the row that took its place. */
  private indexOf(key: Key): number {
    const at = this.keys.indexOf(key);
    if (at >= 0) return at;
    const next = this.keys.findIndex(other => typeof other !== 'number' || other >= Number(key));
    return next < 0 ? this.keys.length - 1 : next;
  }

  /** Returns the index range of the viewport plus a margin, based on the known heights. */
  private range(margin: number): [first: number, last: number] {
    const { currentAnchor, keys } = this;
    const height = this.scroller?.clientHeight || innerHeight;
    const from = currentAnchor === 'end' ? keys.length - 1 : this.indexOf(currentAnchor.key);
    const at =
      currentAnchor === 'end' || currentAnchor.at === 'middle'
        ? height
        : currentAnchor.at === 'top'
          ? ESTIMATED_ROW_PX
          : currentAnchor.at;
    let first = Math.max(0, from);
    for (let rest = at + margin; first > 0 && rest > 0; first--) rest -= this.heightOf(keys[first] as Key);
    let last = Math.min(keys.length, from + 1);
    if (currentAnchor === 'end') return [first, last];
    const below = currentAnchor.at === 'middle' ? height / 2 : height - at;
    for (let rest = below + margin; last < keys.length && rest > 0; last++) rest -= this.heightOf(keys[last] as Key);
    return [first, last];
  }

  /** Schedules a render if the viewport is near the end of the rendered rows. */
  private renderMoreIfNeeded(isNearEnd: boolean): void {
    const [first, last] = this.range(MIN_OVERSCAN_PX);
    const hasChanged = isNearEnd !== this.isNearEnd;
    this.isNearEnd = isNearEnd;
    if (hasChanged || first < this.first || last > this.last) this.scheduleRender();
  }

  /** Renders after the next paint. */
  private scheduleRender(): void {
    this.next ??= requestAnimationFrame(() => {
      setTimeout(() => {
        this.next = undefined;
        this.render();
      });
    });
  }

  private pad(rows: HTMLElement, above: number): void {
    if (above === this.above) return;
    this.above = above;
    rows.style.paddingTop = `${above}px`;
  }

  private heightOf(key: Key): number {
    return this.heights.get(key) ?? ESTIMATED_ROW_PX;
  }

  private sum(from: number, to: number): number {
    let sum = 0;
    for (let at = from; at < to; at++) sum += this.heightOf(this.keys[at] as Key);
    return sum;
  }
}

interface Options {
  scroller: { current: HTMLElement | null };
  /** The element whose only children are the rows. */
  rows: { current: HTMLElement | null };
  keys: readonly Key[];
  /** Whether the last row is the newest that exists. */
  hasNewest: boolean;
  initial: Anchor;
  /** A row that new rows must not push out of view. */
  held: Key | undefined;
  onRest: () => void;
}

export function useAnchoredList({ scroller, rows, keys, hasNewest, initial, held, onRest }: Options): AnchoredList {
  const [, render] = useReducer<number, void>(count => count + 1, 0);
  const rest = useRef(onRest);
  rest.current = onRest;
  const instance = useRef<AnchoredList>(undefined);
  instance.current ??= new AnchoredList(initial, render, () => rest.current());
  const list = instance.current;
  list.setKeys(keys, hasNewest, held);
  useLayoutEffect(() => list.attach(scroller.current as HTMLElement, rows.current as HTMLElement), [list]);
  useLayoutEffect(() => list.restoreAnchor());
  // Also report a rest after rendering, since the user sees newly rendered rows without scrolling.
  useEffect(() => {
    const timer = setTimeout(() => rest.current(), 2 * REST_MS);
    return () => clearTimeout(timer);
  });
  return list;
}
