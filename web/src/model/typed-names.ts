// Resolves names typed without the suggestion list: `@bob` for Bob Miller, and `#ops` for a link to that room.
import type { PersonJson } from '../gen/hansard/v1/person_pb.ts';
import { fold } from './find.ts';
import { linkTo } from './formatting.ts';
import { findMentions, type MentionTarget, type PickedMention, withoutQuotesAndCode } from './mentions.ts';

export interface ShortName {
  word: string;
  from: number;
  to: number;
}

export interface Replacement {
  from: number;
  to: number;
  text: string;
  /** The id of the user that the new text mentions. */
  person?: string;
}

interface TextWithMentions {
  text: string;
  chosen?: readonly PickedMention[] | undefined;
}

/** Matches if a name ends here, unlike in `@types/node`, `@Test(` or `#ops-old`. */
const NAME_END = /^(?![\p{L}\p{M}\p{N}_@(]|[./-][\p{L}\p{N}])/u;
const SHORT_NAME = /(?<![^\s(,;"„“*~])@(\p{L}(?:[._-]?[\p{L}\p{M}\p{N}])*)/gu;

/** Replaces code, quoted messages and links with spaces. */
const proseOf = (text: string): string =>
  withoutQuotesAndCode(text).replace(/\[[^[\]\n]*\]\(\S+\)|https?:\S+/g, link => ' '.repeat(link.length));

/** Whether `name` follows the `@` or `#` at index `from`. */
export function isNameAt(text: string, from: number, name: string): boolean {
  const to = from + 1 + name.length;
  return text.slice(from + 1, to).toLowerCase() === name.toLowerCase() && NAME_END.test(text.slice(to, to + 3));
}

/** Returns the words that look like mentions, but are neither picked mentions nor full names in `known`. */
export function shortNamesIn({ text, chosen = [] }: TextWithMentions, known: readonly MentionTarget[]): ShortName[] {
  const prose = proseOf(text);
  const taken = [...chosen, ...findMentions(prose, known)];
  return [...prose.matchAll(SHORT_NAME)]
    .map(({ 1: word = '', index: from }) => ({ word, from, to: from + 1 + word.length }))
    .filter(
      ({ word, from }) =>
        isNameAt(prose, from, word) && !taken.some(mention => mention.from <= from && from < mention.to),
    );
}

/** Whether a word is part of a user's name, their user name, or the local part of their e-mail address. */
export function hasName({ name = '', userName = '', subject = '', email = '' }: PersonJson, word: string): boolean {
  const handles = [userName, subject, email].map(handle => handle.replace(/@.*/, ''));
  return [...name.split(/[\s,]+/), ...handles].map(fold).includes(fold(word));
}

/** Returns a link for each `#name` of these rooms. The longest matching name wins, and the first among equals. */
export function roomLinksIn(text: string, rooms: readonly MentionTarget[]): Replacement[] {
  const prose = proseOf(text);
  const byLength = rooms.toSorted((a, b) => b.name.length - a.name.length);
  const links: Replacement[] = [];
  for (const { index: from } of prose.matchAll(/(?<![^\s("„“*~])#(?=\S)/g)) {
    const room = from >= (links.at(-1)?.to ?? 0) && byLength.find(({ name }) => isNameAt(prose, from, name));
    if (room) links.push({ from, to: from + 1 + room.name.length, text: linkTo(`/rooms/${room.id}`, `#${room.name}`) });
  }
  return links;
}

/** Applies the replacements to a text, and adjusts the ranges of picked mentions. */
export function applyReplacements(
  { text, chosen = [] }: TextWithMentions,
  changes: readonly Replacement[],
): TextWithMentions {
  for (const { from, to, text: inserted, person } of changes.toSorted((a, b) => b.from - a.from)) {
    const shift = inserted.length - (to - from);
    text = text.slice(0, from) + inserted + text.slice(to);
    chosen = chosen.map(mention =>
      mention.from < to ? mention : { ...mention, from: mention.from + shift, to: mention.to + shift },
    );
    if (person) chosen = [...chosen, { id: person, from, to: to + shift }];
  }
  return { text, chosen };
}
