// A virtualised list that renders only the visible rows and a margin. It anchors to a row instead of a pixel offset, so
// the anchored row stays in place when rows around it are added, removed or resized.
import { useEffect, useLayoutEffect, useReducer, useRef } from 'preact/hooks';

export type Key = string | number;

/** The anchor: the end of the list, or a row whose bottom edge is `at` pixels below the top of the viewport. */
export type Hold = 'end' | { key: Key; at: number | 'top' | 'middle' };

/** The assumed height of unmeasured rows. The error is corrected while they are off screen. */
const ESTIMATE = 48;
/** How far beyond the viewport rows are rendered, and how close their end may come before more are rendered. */
const BEYOND = 480;
const NEAR = 360;
/**
 * The number of rows added per frame, so that input never waits for a long render. The first rows are the slowest to
 * render, a scrolling list must keep up, and a list that has scrolled past its rows must catch up.
 */
const MOST_AT_ONCE = { first: 2, still: 4, moving: 6, behind: 12 };
/** Within this distance of the end, the list scrolls to show newly added rows. */
const FOLLOW = 60;
/** The list counts as at rest after this long without scrolling. */
const STILL_MS = 150;

export class AnchoredList {
  /** The index range of the rendered rows. `last` is exclusive. */
  first = 0;
  last = 0;
  /** Whether the end of the list is visible, or nearly visible. */
  isNearEnd = true;
  /** Whether the user has scrolled the list. */
  wasMoved = false;
  private keys: readonly Key[] = [];
  private wasWhole = false;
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
    private held: Hold,
    private readonly draw: () => void,
    /** Called when the user stops scrolling. */
    private readonly rested: () => void,
  ) {}

  get hold(): Hold {
    return this.held;
  }

  /** Sets the current rows. Called just before they are rendered. */
  take(keys: readonly Key[], isWhole: boolean): void {
    if (keys.at(-1) !== this.keys.at(-1) && this.scroller) {
      const { scrollHeight, scrollTop, clientHeight } = this.scroller;
      const isNear = scrollHeight - scrollTop - clientHeight < FOLLOW;
      // Follow new messages at the end, but keep the position when the added rows are just another page of history.
      if (this.wasWhole && isNear) this.held = 'end';
      else if (!this.wasWhole && this.held === 'end') this.held = this.here(false);
    }
    const [start, end] = [this.keys[this.first], this.keys[this.last - 1]];
    this.keys = keys;
    this.wasWhole = isWhole;
    const [top, bottom] = this.range(0);
    const [first, last] = this.range(BEYOND);
    // Grow from the rendered range, or from the anchor row after a long jump.
    const held = this.held === 'end' ? keys.length - 1 : this.placeOf(this.held.key);
    let [from, to] = [Math.max(0, held), held + 1];
    if (start !== undefined && end !== undefined) {
      const [was, until] = [this.placeOf(start), this.placeOf(end) + 1];
      if (was < bottom && until > top) [from, to] = [Math.min(from, was), Math.max(to, until)];
    }
    const pace = top < from || bottom > to ? 'behind' : 'moving';
    const state = !this.scroller ? 'first' : this.moving ? pace : 'still';
    const most = MOST_AT_ONCE[state] / (first < from && last > to ? 2 : 1);
    this.first = Math.max(first, from - most);
    this.last = Math.min(last, to + most);
    if (this.first > first || this.last < last) this.drawSoon();
  }

  /** Scrolls to a row or to the end. */
  show(hold: Hold): void {
    this.held = hold;
    clearTimeout(this.moving);
    this.moving = undefined;
    this.draw();
  }

  /** Scrolls only if the row is not completely visible. */
  reveal(key: Key): void {
    const row = this.rowOf(key);
    if (!row || !this.scroller) return this.show({ key, at: 'middle' });
    const [box, edge] = [row.getBoundingClientRect(), this.scroller.getBoundingClientRect()];
    const over = box.top < edge.top ? box.top - edge.top : Math.max(0, box.bottom - edge.bottom);
    if (over) this.scroller.scrollTop += over;
  }

  /** Returns the indexes of the first and last readable rows on screen, or undefined if there are none. */
  inSight(): [first: number, last: number] | undefined {
    if (!this.scroller || !this.rows) return undefined;
    const edge = this.scroller.getBoundingClientRect();
    const seen = [...this.rows.children].flatMap((row, at) => {
      const { top, bottom } = row.getBoundingClientRect();
      return bottom > edge.top && bottom <= edge.bottom + ESTIMATE / 2 && top < edge.bottom ? this.first + at : [];
    });
    return seen.length ? [seen[0] as number, seen.at(-1) as number] : undefined;
  }

  /** Attaches the list to its elements. Returns a function that detaches it. */
  attach(scroller: HTMLElement, rows: HTMLElement): () => void {
    this.scroller = scroller;
    this.rows = rows;
    const heed = new ResizeObserver(() => this.place());
    heed.observe(scroller);
    heed.observe(rows);
    const scrolled = (): void => this.scrolled();
    scroller.addEventListener('scroll', scrolled, { passive: true });
    return () => {
      heed.disconnect();
      clearTimeout(this.moving);
      cancelAnimationFrame(this.next ?? 0);
      scroller.removeEventListener('scroll', scrolled);
    };
  }

  /**
   * Restores the anchor's position using the measured row heights. All writes precede all reads, because interleaving
   * them forces repeated layouts.
   */
  place(): void {
    const { scroller, rows, keys } = this;
    if (!scroller || !rows) return;
    // During a scroll gesture, adjust the top padding instead of `scrollTop`, since setting that would stop the scroll.
    const givesWay = this.moving !== undefined && this.first > 0;
    if (!givesWay || this.held === 'end') this.pad(rows, this.sum(0, this.first));
    rows.style.paddingBottom = `${this.sum(this.last, keys.length)}px`;

    const edge = scroller.getBoundingClientRect();
    if (!edge.height) return;
    if (scroller.scrollTop !== this.top) this.heedMove(scroller);
    const boxes = [...rows.children].map(row => row.getBoundingClientRect());
    for (const [at, { height }] of boxes.entries()) this.heights.set(keys[this.first + at] as Key, height);
    if (this.held === 'end') {
      scroller.scrollTop = scroller.scrollHeight;
      this.top = scroller.scrollTop;
      return this.drawMore(true);
    }
    const { key, at } = this.held;
    const box = boxes[this.placeOf(key) - this.first];
    if (!box) return;
    // For a row that is taller than the viewport, show its start.
    const isHigh = box.height > edge.height;
    const wanted = typeof at === 'number' ? at : at === 'top' || isHigh ? box.height : (edge.height + box.height) / 2;
    const over = box.bottom - edge.top - wanted;
    if (givesWay && this.above > over) {
      this.pad(rows, this.above - over);
    } else {
      if (Math.abs(over) >= 0.5) scroller.scrollTop += over;
      const moved = scroller.scrollTop - this.top;
      this.top += moved;
      // The row is as close to its target as it can get, so anchor it at its current offset.
      if (typeof at !== 'number') this.held = { key, at: box.bottom - edge.top - moved };
    }
    this.drawMore(scroller.scrollHeight - this.top - edge.height < 200);
  }

  private scrolled(): void {
    const { scroller } = this;
    if (!scroller || scroller.scrollTop === this.top) return;
    this.top = scroller.scrollTop;
    this.held = this.here();
    this.setMoving();
    this.drawMore(scroller.scrollHeight - this.top - scroller.clientHeight < 200);
  }

  private setMoving(): void {
    this.wasMoved = true;
    clearTimeout(this.moving);
    this.moving = setTimeout(() => {
      this.moving = undefined;
      this.place();
      this.rested();
    }, STILL_MS);
  }

  /** Handles a scroll whose event has not been delivered yet. That event will then find nothing to do. */
  private heedMove(scroller: HTMLElement): void {
    const moved = scroller.scrollTop - this.top;
    const isAtEnd = scroller.scrollHeight - scroller.scrollTop - scroller.clientHeight <= 2;
    // At the end of the list, the browser also scrolls by itself when rows shrink.
    if (!isAtEnd) this.setMoving();
    if (this.held === 'end') {
      if (!isAtEnd && moved < 0) this.held = this.here();
    } else if (typeof this.held.at === 'number' && !(isAtEnd && moved < 0)) {
      this.held = { ...this.held, at: this.held.at - moved };
    }
    this.top = scroller.scrollTop;
  }

  /** Returns the anchor for the current scroll position. */
  private here(mayBeEnd = true): Hold {
    const { scroller, rows } = this;
    if (!scroller || !rows) return this.held;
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
    return this.rows?.children[this.placeOf(key) - this.first];
  }

  /** Returns a row's index. If the row is gone, returns the index of the row that took its place. */
  private placeOf(key: Key): number {
    const at = this.keys.indexOf(key);
    if (at >= 0) return at;
    const next = this.keys.findIndex(other => typeof other !== 'number' || other >= Number(key));
    return next < 0 ? this.keys.length - 1 : next;
  }

  /** Returns the index range of the viewport plus a margin, based on the known heights. */
  private range(beyond: number): [first: number, last: number] {
    const { held, keys } = this;
    const height = this.scroller?.clientHeight || innerHeight;
    const from = held === 'end' ? keys.length - 1 : this.placeOf(held.key);
    const at = held === 'end' || held.at === 'middle' ? height : held.at === 'top' ? ESTIMATE : held.at;
    let first = Math.max(0, from);
    for (let rest = at + beyond; first > 0 && rest > 0; first--) rest -= this.heightOf(keys[first] as Key);
    let last = Math.min(keys.length, from + 1);
    if (held === 'end') return [first, last];
    const below = held.at === 'middle' ? height / 2 : height - at;
    for (let rest = below + beyond; last < keys.length && rest > 0; last++) rest -= this.heightOf(keys[last] as Key);
    return [first, last];
  }

  /** Schedules a render if the viewport is near the end of the rendered rows. */
  private drawMore(isNearEnd: boolean): void {
    const [first, last] = this.range(NEAR);
    const isOther = isNearEnd !== this.isNearEnd;
    this.isNearEnd = isNearEnd;
    if (isOther || first < this.first || last > this.last) this.drawSoon();
  }

  /** Renders after the next paint. */
  private drawSoon(): void {
    this.next ??= requestAnimationFrame(() => {
      setTimeout(() => {
        this.next = undefined;
        this.draw();
      });
    });
  }

  private pad(rows: HTMLElement, above: number): void {
    if (above === this.above) return;
    this.above = above;
    rows.style.paddingTop = `${above}px`;
  }

  private heightOf(key: Key): number {
    return this.heights.get(key) ?? ESTIMATE;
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
  isWhole: boolean;
  /** The initial anchor. */
  initial: Hold;
  onRest: () => void;
}

export function useAnchoredList({ scroller, rows, keys, isWhole, initial, onRest }: Options): AnchoredList {
  const [, draw] = useReducer<number, void>(drawn => drawn + 1, 0);
  const rest = useRef(onRest);
  rest.current = onRest;
  const kept = useRef<AnchoredList>(undefined);
  kept.current ??= new AnchoredList(initial, draw, () => rest.current());
  const list = kept.current;
  list.take(keys, isWhole);
  useLayoutEffect(() => list.attach(scroller.current as HTMLElement, rows.current as HTMLElement), [list]);
  useLayoutEffect(() => list.place());
  // Also report a rest after rendering, since the user sees newly rendered rows without scrolling.
  useEffect(() => {
    const soon = setTimeout(() => rest.current(), 2 * STILL_MS);
    return () => clearTimeout(soon);
  });
  return list;
}
