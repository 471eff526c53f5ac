// A long list of which only what is on the screen, and a little more, is in the page. It holds on to a row and not to a number of pixels:
// whatever comes, goes or grows around that row, it stays where the reader has it before their eyes.
import { useEffect, useLayoutEffect, useReducer, useRef } from 'preact/hooks';

export type Key = string | number;

/** What stays where it is: the end of the list, or a row, whose lower edge is so many pixels below the upper edge of the list. */
export type Hold = 'end' | { key: Key; at: number | 'top' | 'middle' };

/** Rows that nobody has measured yet count as this high. What is wrong with that is put right while they are out of sight. */
const ESTIMATE = 48;
/** How far beyond the screen rows are drawn, and how near their end may come until there are more. */
const BEYOND = 480;
const NEAR = 360;
/** So many rows are added at once, and more with each frame: no key, wheel or click waits for all of them. The first ones take longest,
 * a list that moves has to keep up, and one that has moved beyond its rows has to catch up. */
const MOST_AT_ONCE = { first: 2, still: 4, moving: 6, behind: 12 };
/** Whoever is so near to the end when something is added there wants to see it. */
const FOLLOW = 60;
/** A list that has not moved for so long stands still. */
const STILL_MS = 150;

export class AnchoredList {
  /** The rows that are in the page: from the first up to before the last. */
  first = 0;
  last = 0;
  /** Whether the newest is in sight, or nearly. */
  isNearEnd = true;
  /** Whether the reader has moved the list themselves. */
  wasMoved = false;
  private keys: readonly Key[] = [];
  private wasWhole = false;
  private readonly heights = new Map<Key, number>();
  private scroller: HTMLElement | undefined;
  private rows: HTMLElement | undefined;
  /** The height of what stands for the rows above the first. */
  private above = 0;
  /** Where the list stood when it was last looked at. */
  private top = 0;
  private moving: ReturnType<typeof setTimeout> | undefined;
  private next: number | undefined;

  constructor(
    private held: Hold,
    private readonly draw: () => void,
    /** The reader has come to rest at another place. */
    private readonly rested: () => void,
  ) {}

  get hold(): Hold {
    return this.held;
  }

  /** Says which rows there are now, just before they are drawn. */
  take(keys: readonly Key[], isWhole: boolean): void {
    if (keys.at(-1) !== this.keys.at(-1) && this.scroller) {
      const { scrollHeight, scrollTop, clientHeight } = this.scroller;
      const isNear = scrollHeight - scrollTop - clientHeight < FOLLOW;
      // A further page of what is older than the newest is no news: the reader goes on where they are.
      if (this.wasWhole && isNear) this.held = 'end';
      else if (!this.wasWhole && this.held === 'end') this.held = this.here(false);
    }
    const [start, end] = [this.keys[this.first], this.keys[this.last - 1]];
    this.keys = keys;
    this.wasWhole = isWhole;
    const [top, bottom] = this.range(0);
    const [first, last] = this.range(BEYOND);
    // It grows out of what is there, or out of the row that is held where the list has gone far.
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

  /** Leads to a row, or to the end. */
  show(hold: Hold): void {
    this.held = hold;
    clearTimeout(this.moving);
    this.moving = undefined;
    this.draw();
  }

  /** Moves the list only if the row is not in sight as a whole. */
  reveal(key: Key): void {
    const row = this.rowOf(key);
    if (!row || !this.scroller) return this.show({ key, at: 'middle' });
    const [box, edge] = [row.getBoundingClientRect(), this.scroller.getBoundingClientRect()];
    const over = box.top < edge.top ? box.top - edge.top : Math.max(0, box.bottom - edge.bottom);
    if (over) this.scroller.scrollTop += over;
  }

  /** The places of the first and the last row that can be read on the screen; none where nothing can. */
  inSight(): [first: number, last: number] | undefined {
    if (!this.scroller || !this.rows) return undefined;
    const edge = this.scroller.getBoundingClientRect();
    const seen = [...this.rows.children].flatMap((row, at) => {
      const { top, bottom } = row.getBoundingClientRect();
      return bottom > edge.top && bottom <= edge.bottom + ESTIMATE / 2 && top < edge.bottom ? this.first + at : [];
    });
    return seen.length ? [seen[0] as number, seen.at(-1) as number] : undefined;
  }

  /** Begins to live in the page; returns how to end that. */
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

  /** Puts what is held where it belongs, by the true heights of what is in the page. All is written first and read then, as each change between
   * has the browser lay out the page anew. */
  place(): void {
    const { scroller, rows, keys } = this;
    if (!scroller || !rows) return;
    // While a finger or a wheel moves the list, what stands above gives way: to move the list as well would stop it.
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
    // Of what is higher than the list one wants to see the beginning.
    const isHigh = box.height > edge.height;
    const wanted = typeof at === 'number' ? at : at === 'top' || isHigh ? box.height : (edge.height + box.height) / 2;
    const over = box.bottom - edge.top - wanted;
    if (givesWay && this.above > over) {
      this.pad(rows, this.above - over);
    } else {
      if (Math.abs(over) >= 0.5) scroller.scrollTop += over;
      const moved = scroller.scrollTop - this.top;
      this.top += moved;
      // It has been led to, as near as it can come: from now on it stays where it stands.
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

  /** The list was moved, and the browser's scroll event has not come yet. That event will find nothing left to do. */
  private heedMove(scroller: HTMLElement): void {
    const moved = scroller.scrollTop - this.top;
    const isAtEnd = scroller.scrollHeight - scroller.scrollTop - scroller.clientHeight <= 2;
    // At its end the browser moves a list too, when rows shrink.
    if (!isAtEnd) this.setMoving();
    if (this.held === 'end') {
      if (!isAtEnd && moved < 0) this.held = this.here();
    } else if (typeof this.held.at === 'number' && !(isAtEnd && moved < 0)) {
      this.held = { ...this.held, at: this.held.at - moved };
    }
    this.top = scroller.scrollTop;
  }

  /** What the reader has before their eyes. */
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
    // The scroll bar was drawn to where no rows are yet.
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

  /** The place of a row; if it is gone, of the one that is there instead. */
  private placeOf(key: Key): number {
    const at = this.keys.indexOf(key);
    if (at >= 0) return at;
    const next = this.keys.findIndex(other => typeof other !== 'number' || other >= Number(key));
    return next < 0 ? this.keys.length - 1 : next;
  }

  /** What is on the screen, and so far beyond it, by the heights that are known. */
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

  /** Draws again where the screen comes near to the end of what is in the page. */
  private drawMore(isNearEnd: boolean): void {
    const [first, last] = this.range(NEAR);
    const isOther = isNearEnd !== this.isNearEnd;
    this.isNearEnd = isNearEnd;
    if (isOther || first < this.first || last > this.last) this.drawSoon();
  }

  /** After what is on the screen was painted. */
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
  /** The element that has the rows as its children, and nothing else. */
  rows: { current: HTMLElement | null };
  keys: readonly Key[];
  /** Whether the last row is the newest there is. */
  isWhole: boolean;
  /** Where the list stands at first. */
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
  // What is drawn for the first time is before somebody's eyes as well.
  useEffect(() => {
    const soon = setTimeout(() => rest.current(), 2 * STILL_MS);
    return () => clearTimeout(soon);
  });
  return list;
}
