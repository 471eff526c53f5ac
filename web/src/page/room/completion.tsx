// Autocompletion in the composer: names after @, emoji after :, rooms after # and commands after /.
import { UsersRound } from 'lucide';
import type { VNode } from 'preact';
import { useId, useState } from 'preact/hooks';
import { findEmoji } from '../../model/emoji.ts';
import { fold } from '../../model/find.ts';
import { completes, EVERYBODY, NAMES_OF_EVERYBODY, wordBefore } from '../../model/mentions.ts';
import { isInCode } from '../../model/text.ts';
import { findPeople } from '../directory.ts';
import { namedGroups, readMentionableGroups } from '../groups.ts';
import { canTalk } from '../server.ts';
import { me, personOf } from '../session.ts';
import { Avatar } from '../ui/avatar.tsx';
import { EmojiOf } from '../ui/custom-emoji.tsx';
import { readEmoji } from '../ui/emoji-picker.tsx';
import { Icon } from '../ui/icon.tsx';
import { insert } from '../ui/insert.ts';
import { nameOf, whatOf } from '../ui/name.ts';
import { t } from '../words.ts';
import { writingExtras } from '../writing/lazy.ts';
import { isNonMember, membersOf, readMembers } from './members.ts';

const MOST = 7;
const MOST_GROUPS = 3;
/** A single letter after a colon is more often an emoticon than a search. */
const EMOJI_LETTERS = 2;

export interface Offer {
  /** The id of a user, group or room, or an emoji, or a command. */
  key: string;
  text: string;
  /** The index at which the replacement starts. Defaults to the start of the word after @ or a colon. */
  from?: number;
  content: VNode;
}

export interface Completion {
  list: VNode | null;
  /** Updates the suggestions for the text before the cursor. */
  look(field: HTMLTextAreaElement): void;
  /** Handles a key press. Returns whether the list consumed it. */
  key(event: KeyboardEvent): boolean;
}

/** `onChosen` receives the id of a picked mention, and its range in the text. */
export function useCompletion(room: string, onChosen: (id: string, from: number, to: number) => void): Completion {
  const id = useId();
  const [offers, setOffers] = useState<Offer[]>([]);
  const [at, setAt] = useState(0);

  const look = (field: HTMLTextAreaElement): void => {
    const before = field.selectionStart === field.selectionEnd && wordBefore(field.value, field.selectionStart);
    if (!before) {
      const extras = field.selectionStart === field.selectionEnd && writingExtras.peek();
      const typed = field.value.slice(0, field.selectionStart);
      const found = extras
        ? [...extras.commandOffers(room, typed), ...extras.roomOffers(typed, () => look(field))]
        : [];
      if (offers.length || found.length) setOffers(found);
      setAt(0);
      replaceShortcode(field).catch(() => undefined);
      return;
    }
    // Enter may be pressed before the new suggestions arrive, so drop those that no longer match.
    if (before.mark === '@' && offers.length)
      setOffers(offers.filter(({ text }) => completes(text.slice(1), before.word)));
    const isStill = (): boolean => wordBefore(field.value, field.selectionStart)?.word === before.word;
    const offer =
      before.mark === '@'
        ? (field.value.startsWith('/invite ') ? newcomers : people)(room, before.word)
        : emoji(before.word);
    offer.then(
      found => {
        if (!isStill()) return;
        setAt(0);
        setOffers(found);
      },
      () => setOffers([]),
    );
  };

  const take = (field: HTMLTextAreaElement, offer: Offer): void => {
    const before = wordBefore(field.value, field.selectionStart);
    setOffers([]);
    if (offer.from !== undefined) return insert(field, `${offer.text} `, offer.from);
    if (!before) return;
    insert(field, `${offer.text} `, before.from);
    if (before.mark === '@') onChosen(offer.key, before.from, before.from + offer.text.length);
  };

  const key = (event: KeyboardEvent): boolean => {
    const offer = offers[at];
    if (!offer) return false;
    // The suggestions apply only to the cursor's previous position.
    if (/^(?:ArrowLeft|ArrowRight|Home|End)$/.test(event.key)) setOffers([]);
    const step = { ArrowDown: 1, ArrowUp: -1 }[event.key];
    if (step) setAt((at + step + offers.length) % offers.length);
    else if (event.key === 'Enter' || event.key === 'Tab') take(event.currentTarget as HTMLTextAreaElement, offer);
    else if (event.key === 'Escape') setOffers([]);
    else return false;
    event.preventDefault();
    return true;
  };

  const list = offers.length ? (
    <div class="completion" id={id} role="listbox" aria-label={t('completions')}>
      {offers.map((offer, index) => (
        // biome-ignore lint/a11y/useKeyWithClickEvents: the text field handles the keys
        // biome-ignore lint/a11y/useFocusableInteractive: the focus stays in the field
        <div
          key={offer.key}
          role="option"
          class="option"
          aria-selected={index === at}
          onPointerDown={event => event.preventDefault()}
          onClick={event => {
            const field = event.currentTarget.closest('form')?.querySelector('textarea');
            if (field) take(field, offer);
          }}
        >
          {offer.content}
        </div>
      ))}
    </div>
  ) : null;
  return { list, look, key };
}

async function people(room: string, word: string): Promise<Offer[]> {
  if (!canTalk.peek()) return [];
  await readMembers(room);
  const wanted = fold(word);
  const names = [...membersOf(room), ...namedGroups()].map(({ name }) => fold(name)).concat(NAMES_OF_EVERYBODY);
  // The name is complete, so close the list and let Enter send the message.
  if (word.includes(' ') && names.includes(wanted.trim())) return [];
  const found = membersOf(room)
    .filter(({ id, name }) => id !== me.peek() && completes(name, word))
    .map(({ id, name }) => ({ id, name, begins: fold(name).startsWith(wanted) }));
  // Names that start with the query come before names that only contain it as a later word.
  found.sort((a, b) => Number(b.begins) - Number(a.begins) || a.name.localeCompare(b.name));
  const offers = found.slice(0, MOST).map(({ id }) => personOffer(room, id));
  const groups = (await readMentionableGroups().catch(() => []))
    .filter(({ name = '' }) => completes(name, word))
    .slice(0, MOST_GROUPS)
    .map(({ id = '', name = '', members = 0, creator }) => ({
      key: id,
      text: `@${name}`,
      content: (
        <>
          <Icon of={UsersRound} size={20} /> <span class="name">{name}</span>{' '}
          <small>
            {t('members', { members })}
            {creator && ` · ${t('custom-group')}`}
          </small>
        </>
      ),
    }));
  const everybody = {
    key: EVERYBODY,
    text: `@${EVERYBODY}`,
    content: (
      <>
        <strong>@{EVERYBODY}</strong> <small>{t('everybody-here')}</small>
      </>
    ),
  };
  const all = EVERYBODY.startsWith(wanted) || NAMES_OF_EVERYBODY.includes(wanted) ? [everybody] : [];
  // Reserve space for groups, however many users match.
  const here = [...offers.slice(0, MOST - groups.length), ...groups, ...all];
  if (here.length || !word || names.some(name => wanted.startsWith(`${name} `))) return here;
  return newcomers(room, word);
}

/** Suggests users who are not known to be members of the room. */
async function newcomers(room: string, word: string): Promise<Offer[]> {
  const here = new Set(membersOf(room).map(({ id }) => id)).add(me.peek());
  return (await findPeople(word.trim()))
    .filter(person => !here.has(person.id ?? '') && completes(nameOf(person), word))
    .slice(0, MOST)
    .map(({ id = '' }) => personOffer(room, id));
}

function personOffer(room: string, id: string): Offer {
  const person = personOf(id).peek();
  const notes = [isNonMember(room, id) && t('not-in-room'), whatOf(person)];
  return {
    key: id,
    text: `@${nameOf(person)}`,
    content: (
      <>
        <Avatar id={id} size="s" /> <span class="name">{nameOf(person)}</span>{' '}
        <small>{notes.filter(Boolean).join(' · ')}</small>
      </>
    ),
  };
}

/** Replaces a complete shortcode, such as `:tada:`, with its emoji. */
async function replaceShortcode(field: HTMLTextAreaElement): Promise<void> {
  const before = field.value.slice(0, field.selectionStart);
  const [, name] = /(?:^|\s)(:[\w+-]+):$/.exec(before) ?? [];
  if (!name || isInCode(before)) return;
  const all = (await readEmoji()).flatMap(({ emoji }) => emoji);
  // Custom emoji are last in the list, and stay as shortcodes.
  const [found] = all.findLast(([text, , words]) => text === `${name}:` || words.split(' ').includes(name)) ?? [];
  if (!found || found.startsWith(':') || !field.value.startsWith(before)) return;
  const cursor = field.selectionStart - name.length - 1 + found.length;
  field.setRangeText(found, before.length - name.length - 1, before.length);
  field.setSelectionRange(cursor, cursor);
  field.dispatchEvent(new Event('input', { bubbles: true }));
}

async function emoji(word: string): Promise<Offer[]> {
  if (word.length < EMOJI_LETTERS) return [];
  const all = (await readEmoji()).flatMap(({ emoji }) => emoji);
  return findEmoji(all, word, MOST).map(([emoji, name]) => ({
    key: emoji,
    text: emoji,
    content: (
      <>
        <EmojiOf text={emoji} /> <span class="name">{name}</span>
      </>
    ),
  }));
}
