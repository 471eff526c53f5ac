import { t } from '../words.ts';

// One tab stop for a group of things, and the arrow keys within it: up and down in a column, left and right in a row.
export function focusNext(event: KeyboardEvent, within: Element | null, selector: string, isRow = false): void {
  const all = [...(within?.querySelectorAll<HTMLElement>(selector) ?? [])];
  const at = all.indexOf(document.activeElement as HTMLElement);
  const [on, back] = isRow ? ['ArrowRight', 'ArrowLeft'] : ['ArrowDown', 'ArrowUp'];
  const next = { [on]: at + 1, [back]: at < 0 ? -1 : at - 1, Home: 0, End: -1 }[event.key];
  if (next === undefined || !all.length) return;
  event.preventDefault();
  all.at(next === all.length ? 0 : next)?.focus();
}

/** What ⌘ is on a Mac, and Ctrl elsewhere. */
export const isMac = /Mac|iPhone|iPad/.test(navigator.platform);
export const hasCommand = (event: KeyboardEvent): boolean =>
  // Ctrl and Alt together are AltGr, which types letters.
  (isMac ? event.metaKey : event.ctrlKey) && !event.altKey;

/** How a key with that is written. */
export const commandKey = (key: string): string => (isMac ? `⌘ ${key}` : `${t('ctrl')} ${key}`);

/** The Latin letter of a key, whatever Caps Lock says; where the layout has none, the one that stands there on others. */
export function letterOf({ key, code }: KeyboardEvent): string {
  const letter = key.toLowerCase();
  return /^[a-z]$/.test(letter) ? letter : /^Key[A-Z]$/.test(code) ? (code.at(-1) ?? '').toLowerCase() : letter;
}

/** Whether a key belongs to an input method that makes a word of it, as for Japanese. Safari ends the word first and tells of its Enter then. */
export const isComposing = (event: KeyboardEvent): boolean => event.isComposing || event.keyCode === 229;

/** As narrow as a phone: the list of rooms, a room and what stands beside it each take the whole screen. */
export const isNarrow = (): boolean => matchMedia('(width < 720px)').matches;

/** A phone or a tablet, without a mouse. */
export const isTouch = (): boolean => matchMedia('(pointer: coarse) and (hover: none)').matches;
