// Names that people type without choosing from a list: `@bob` for Bob Miller, and `#ops` for a link to that room.
import type { PersonJson } from '../gen/hansard/v1/person_pb.ts';
import { fold } from './find.ts';
import { linkTo } from './formatting.ts';
import { type Chosen, findMentions, type Named, ownWordsOf } from './mentions.ts';

export interface ShortName {
  word: string;
  from: number;
  to: number;
}

export interface Replacement {
  from: number;
  to: number;
  text: string;
  /** Whom the new text mentions. */
  person?: string;
}

interface Written {
  text: string;
  chosen?: readonly Chosen[] | undefined;
}

/** The name does not go on here, as it does in `@types/node`, `@Test(` or `#ops-old`. */
const NAME_END = /^(?![\p{L}\p{M}\p{N}_@(]|[./-][\p{L}\p{N}])/u;
const SHORT_NAME = /(?<![^\s(,;"„“*~])@(\p{L}(?:[._-]?[\p{L}\p{M}\p{N}])*)/gu;

/** Blanks out links, too. */
const proseOf = (text: string): string =>
  ownWordsOf(text).replace(/\[[^[\]\n]*\]\(\S+\)|https?:\S+/g, link => ' '.repeat(link.length));

/** Whether this name follows the mark that stands at `from`. */
export function standsAt(text: string, from: number, name: string): boolean {
  const to = from + 1 + name.length;
  return text.slice(from + 1, to).toLowerCase() === name.toLowerCase() && NAME_END.test(text.slice(to, to + 3));
}

/** What looks like a mention, and is neither chosen nor one of these full names. */
export function shortNamesIn({ text, chosen = [] }: Written, known: readonly Named[]): ShortName[] {
  const prose = proseOf(text);
  const taken = [...chosen, ...findMentions(prose, known)];
  return [...prose.matchAll(SHORT_NAME)]
    .map(({ 1: word = '', index: from }) => ({ word, from, to: from + 1 + word.length }))
    .filter(({ word, from }) => standsAt(prose, from, word) && !taken.some(one => one.from <= from && from < one.to));
}

/** Whether a word is one of somebody's names, their user name, or their e-mail address up to its @. */
export function isCalled({ name = '', userName = '', subject = '', email = '' }: PersonJson, word: string): boolean {
  const handles = [userName, subject, email].map(handle => handle.replace(/@.*/, ''));
  return [...name.split(/[\s,]+/), ...handles].map(fold).includes(fold(word));
}

/** Links for each `#name` of these rooms: the longest name that fits, and of equal ones the first. */
export function roomLinksIn(text: string, rooms: readonly Named[]): Replacement[] {
  const prose = proseOf(text);
  const byLength = rooms.toSorted((a, b) => b.name.length - a.name.length);
  const links: Replacement[] = [];
  for (const { index: from } of prose.matchAll(/(?<![^\s("„“*~])#(?=\S)/g)) {
    const room = from >= (links.at(-1)?.to ?? 0) && byLength.find(({ name }) => standsAt(prose, from, name));
    if (room) links.push({ from, to: from + 1 + room.name.length, text: linkTo(`/rooms/${room.id}`, `#${room.name}`) });
  }
  return links;
}

/** The text with these changes. Who was chosen stays chosen. */
export function replaced({ text, chosen = [] }: Written, changes: readonly Replacement[]): Written {
  for (const { from, to, text: put, person } of changes.toSorted((a, b) => b.from - a.from)) {
    const by = put.length - (to - from);
    text = text.slice(0, from) + put + text.slice(to);
    chosen = chosen.map(one => (one.from < to ? one : { ...one, from: one.from + by, to: one.to + by }));
    if (person) chosen = [...chosen, { id: person, from, to: to + by }];
  }
  return { text, chosen };
}
