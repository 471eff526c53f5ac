// A mention is written as @ and a name, and the user's id is sent alongside the text. For a name picked from the
// suggestions, its position is tracked together with the id, because two users may have the same name.
import { fold, matches } from './find.ts';
import { characterAt, characterBefore, isUnspaced, isWordCharacter } from './word-boundaries.ts';

/** A mention target: a user, a group, or everyone. */
export interface MentionTarget {
  id: string;
  name: string;
  /** Replaces the mention in a message, if the account's history was handed to a user. */
  label?: string | undefined;
  /** Whether the target includes the current user. */
  isOwn?: boolean;
}

/** A mention that was picked from the suggestions, and its range in the text. */
export interface PickedMention {
  id: string;
  from: number;
  to: number;
}

/** The id for mentioning everyone in the room. */
export const EVERYONE = 'here';
/** The words that mention everyone after an @, including those that other messengers use. */
export const EVERYONE_ALIASES = [EVERYONE, 'channel', 'everyone'];

/** Finds each `@name` in a text, using the longest name that matches and ends at a word boundary. */
export function findMentions(
  text: string,
  people: readonly MentionTarget[],
): { from: number; to: number; named: MentionTarget }[] {
  // Among users with the same name, prefer the current user, so that they see the mention highlighted.
  const byLength = people
    .filter(({ name }) => name.trim())
    .sort((a, b) => b.name.length - a.name.length || Number(b.isOwn ?? false) - Number(a.isOwn ?? false));
  const found = [];
  for (let at = text.indexOf('@'); at >= 0; at = text.indexOf('@', at + 1)) {
    if (isWordCharacter(characterBefore(text, at))) continue;
    const named = byLength.find(({ name }) => {
      const to = at + 1 + name.length;
      // Lower-casing can change a text's length, so slice before converting.
      return text.slice(at + 1, to).toLowerCase() === name.toLowerCase() && !isWordCharacter(characterAt(text, to));
    });
    if (named) found.push({ from: at, to: at + 1 + named.name.length, named });
  }
  return found;
}

/** Replaces code and quoted messages with spaces, so that quoting a message does not repeat its mentions. */
export const withoutQuotesAndCode = (text: string): string =>
  text.replace(/^> \[.*\):(?:\n>.*)*|```[\s\S]*?```|(?<!\p{L})`[^`\n]+`/gmu, part => ' '.repeat(part.length));

/** Returns the mentioned ids: the picked mentions, and every user whose name was typed by hand. */
export function mentionedIds(
  text: string,
  people: readonly MentionTarget[],
  picked: readonly PickedMention[],
): Set<string> {
  const typed = findMentions(withoutQuotesAndCode(text), people).filter(
    ({ from }) => !picked.some(mention => mention.from === from),
  );
  const names = new Set(typed.map(({ named }) => named.name.toLowerCase()));
  const typedIds = people.filter(({ name }) => names.has(name.toLowerCase())).map(({ id }) => id);
  return new Set([...picked.map(({ id }) => id), ...typedIds]);
}

/** Adjusts the ranges of picked mentions after an edit. A mention that was itself edited is dropped. */
export function movePicked(picked: readonly PickedMention[], before: string, after: string): PickedMention[] {
  if (!picked.length || before === after) return [...picked];
  const shorter = Math.min(before.length, after.length);
  let start = 0;
  while (start < shorter && before[start] === after[start]) start++;
  let end = 0;
  while (end < shorter - start && before[before.length - 1 - end] === after[after.length - 1 - end]) end++;
  const shift = after.length - before.length;
  return picked.flatMap(mention => {
    if (mention.to <= start) return mention;
    return mention.from >= before.length - end
      ? { ...mention, from: mention.from + shift, to: mention.to + shift }
      : [];
  });
}

const ONE_WORD = /([@:])([\p{L}\p{M}\p{N}._+-]*)$/u;
const LONGER_NAME = /(@)((?:[\p{L}\p{M}\p{N}._-]+[ '’]){1,3}[\p{L}\p{M}\p{N}._-]*)$/u;

/** Whether `name` completes `typed`. After a space the sentence may have continued, so only a prefix match counts. */
export function completes(name: string, typed: string): boolean {
  return typed.includes(' ') ? fold(name).startsWith(fold(typed)) : matches(name, typed);
}

/** Returns the partial mention or emoji name before the cursor: `@na`, `@ann van d` or `:smi`. */
export function wordBefore(text: string, cursor: number): { mark: '@' | ':'; word: string; from: number } | undefined {
  const typed = text.slice(0, cursor);
  const [, mark, word = ''] = ONE_WORD.exec(typed) ?? LONGER_NAME.exec(typed) ?? [];
  if (!mark) return undefined;
  const from = cursor - word.length - 1;
  const before = characterBefore(text, from);
  if (before && !/[\s\p{Ps}\p{Pi}"']/u.test(before) && !isUnspaced(before)) return undefined;
  return { mark: mark as '@' | ':', word, from };
}
