// Mentions are written as @ and a name, and travel as the person's id beside the text. Whom somebody has chosen from a list stays chosen: the
// place of the name in the text is kept with the id, as two people may have one name.
import { fold, matches } from './find.ts';
import { characterAt, characterBefore, isOfWord, isUnspaced } from './letters.ts';

/** A person, a group, or everybody. */
export interface Named {
  id: string;
  name: string;
  /** The reader is meant. */
  isOwn?: boolean;
}

/** A name in a text that was chosen from a list. */
export interface Chosen {
  id: string;
  from: number;
  to: number;
}

/** Whoever is meant by everybody in the room. */
export const EVERYBODY = 'here';
/** With the names that people know from other messengers. */
export const NAMES_OF_EVERYBODY = [EVERYBODY, 'channel', 'everyone'];

/** The places of `@name` in a text: the longest name that fits, ending where a word ends. */
export function findMentions(text: string, people: readonly Named[]): { from: number; to: number; named: Named }[] {
  // Of people with one name the reader comes first: they see that they are meant.
  const byLength = people
    .filter(({ name }) => name.trim())
    .sort((a, b) => b.name.length - a.name.length || Number(b.isOwn ?? false) - Number(a.isOwn ?? false));
  const found = [];
  for (let at = text.indexOf('@'); at >= 0; at = text.indexOf('@', at + 1)) {
    if (isOfWord(characterBefore(text, at))) continue;
    const named = byLength.find(({ name }) => {
      const to = at + 1 + name.length;
      // In small letters a text may be longer, so only the piece itself is compared.
      return text.slice(at + 1, to).toLowerCase() === name.toLowerCase() && !isOfWord(characterAt(text, to));
    });
    if (named) found.push({ from: at, to: at + 1 + named.name.length, named });
  }
  return found;
}

/** Blanks out code, and quotes: these repeat what somebody else said, and must not call everybody whom that mentioned once more. */
export const ownWordsOf = (text: string): string =>
  text.replace(/^> \[.*\):(?:\n>.*)*|```[\s\S]*?```|(?<!\p{L})`[^`\n]+`/gmu, part => ' '.repeat(part.length));

/** Whom a text means: who was chosen, and of the names that were typed by hand everybody who bears one. */
export function meantBy(text: string, people: readonly Named[], chosen: readonly Chosen[]): Set<string> {
  const typed = findMentions(ownWordsOf(text), people).filter(({ from }) => !chosen.some(one => one.from === from));
  const names = new Set(typed.map(({ named }) => named.name.toLowerCase()));
  const bearers = people.filter(({ name }) => names.has(name.toLowerCase())).map(({ id }) => id);
  return new Set([...chosen.map(({ id }) => id), ...bearers]);
}

/** Where the chosen names stand after the text has changed; one that was changed itself is none any more. */
export function moveChosen(chosen: readonly Chosen[], before: string, after: string): Chosen[] {
  if (!chosen.length || before === after) return [...chosen];
  const shorter = Math.min(before.length, after.length);
  let start = 0;
  while (start < shorter && before[start] === after[start]) start++;
  let end = 0;
  while (end < shorter - start && before[before.length - 1 - end] === after[after.length - 1 - end]) end++;
  const by = after.length - before.length;
  return chosen.flatMap(one => {
    if (one.to <= start) return one;
    return one.from >= before.length - end ? { ...one, from: one.from + by, to: one.to + by } : [];
  });
}

const ONE_WORD = /([@:])([\p{L}\p{M}\p{N}._+-]*)$/u;
const LONGER_NAME = /(@)((?:[\p{L}\p{M}\p{N}._-]+[ '’]){1,3}[\p{L}\p{M}\p{N}._-]*)$/u;

/** Behind a blank the sentence may have gone on, so from there on a name has to begin with just what was typed. */
export function completes(name: string, typed: string): boolean {
  return typed.includes(' ') ? fold(name).startsWith(fold(typed)) : matches(name, typed);
}

/** What somebody is about to complete before the cursor: `@na`, `@ann van d` or `:smi`. */
export function wordBefore(text: string, cursor: number): { mark: '@' | ':'; word: string; from: number } | undefined {
  const typed = text.slice(0, cursor);
  const [, mark, word = ''] = ONE_WORD.exec(typed) ?? LONGER_NAME.exec(typed) ?? [];
  if (!mark) return undefined;
  const from = cursor - word.length - 1;
  const before = characterBefore(text, from);
  if (before && !/[\s\p{Ps}\p{Pi}"']/u.test(before) && !isUnspaced(before)) return undefined;
  return { mark: mark as '@' | ':', word, from };
}
