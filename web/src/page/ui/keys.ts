import { t } from '../words.ts';

// Moves the focus within a group that is one tab stop: Up and Down in a column, Left and Right in a row.
export function focusNext(event: KeyboardEvent, within: Element | null, selector: string, isRow = false): void {
  const all = [...(within?.querySelectorAll<HTMLElement>(selector) ?? [])];
  const at = all.indexOf(document.activeElement as HTMLElement);
  const [on, back] = isRow ? ['ArrowRight', 'ArrowLeft'] : ['ArrowDown', 'ArrowUp'];
  const next = { [on]: at + 1, [back]: at < 0 ? -1 : at - 1, Home: 0, End: -1 }[event.key];
  if (next === undefined || !all.length) return;
  event.preventDefault();
  all.at(next === all.length ? 0 : next)?.focus();
}

/** On Apple devices the command key is ⌘. Elsewhere it is Ctrl. */
export const isMac = /Mac|iPhone|iPad/.test(navigator.platform);
export const hasCommand = (event: KeyboardEvent): boolean =>
  // Ctrl with Alt is AltGr, which types characters.
  (isMac ? event.metaKey : event.ctrlKey) && !event.altKey;

/** Formats a shortcut that uses the command key. */
export const commandKey = (key: string): string => (isMac ? `⌘ ${key}` : `${t('ctrl')} ${key}`);

/** Returns a key's Latin letter in lower case. On a non-Latin layout, uses the key's physical position instead. */
export function letterOf({ key, code }: KeyboardEvent): string {
  const letter = key.toLowerCase();
  return /^[a-z]$/.test(letter) ? letter : /^Key[A-Z]$/.test(code) ? (code.at(-1) ?? '').toLowerCase() : letter;
}

/** Whether an input method, as for Japanese, handles the key. Safari ends composition before it reports the Enter. */
export const isComposing = (event: KeyboardEvent): boolean => event.isComposing || event.keyCode === 229;

/** Whether the screen is as narrow as a phone, where the sidebar, the room and the panel each fill the screen. */
export const isNarrow = (): boolean => matchMedia('(width < 720px)').matches;

export const isTouch = (): boolean => matchMedia('(pointer: coarse) and (hover: none)').matches;
