// Completes names after @ and emoji after : while one writes.
import { UsersRound } from 'lucide';
import type { VNode } from 'preact';
import { useId, useState } from 'preact/hooks';
import { findEmoji } from '../../model/emoji.ts';
import { fold, matches } from '../../model/find.ts';
import { EVERYBODY, wordBefore } from '../../model/mentions.ts';
import { readMentionableGroups } from '../groups.ts';
import { canTalk } from '../server.ts';
import { me, personOf } from '../session.ts';
import { Avatar } from '../ui/avatar.tsx';
import { EmojiOf } from '../ui/custom-emoji.tsx';
import { readEmoji } from '../ui/emoji-picker.tsx';
import { Icon } from '../ui/icon.tsx';
import { insert } from '../ui/insert.ts';
import { whatOf } from '../ui/name.ts';
import { t } from '../words.ts';
import { membersOf, readMembers } from './members.ts';

const MOST = 7;
const MOST_GROUPS = 3;
/** One letter after a colon is a smiley more often than a search. */
const EMOJI_LETTERS = 2;

interface Offer {
  /** The id of a person or a group; an emoji. */
  key: string;
  text: string;
  content: VNode;
}

export interface Completion {
  list: VNode | null;
  /** Looks at what stands before the cursor. */
  look(field: HTMLTextAreaElement): void;
  /** Whether the key was meant for the list. */
  key(event: KeyboardEvent): boolean;
}

/** `onChosen` hears who was chosen, and where the name stands in the text. */
export function useCompletion(room: string, onChosen: (id: string, from: number, to: number) => void): Completion {
  const id = useId();
  const [offers, setOffers] = useState<Offer[]>([]);
  const [at, setAt] = useState(0);

  const look = (field: HTMLTextAreaElement): void => {
    const before = field.selectionStart === field.selectionEnd && wordBefore(field.value, field.selectionStart);
    if (!before) {
      if (offers.length) setOffers([]);
      return;
    }
    const isStill = (): boolean => wordBefore(field.value, field.selectionStart)?.word === before.word;
    const offer = before.mark === '@' ? people(room, before.word) : emoji(before.word);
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
    if (!before) return;
    insert(field, `${offer.text} `, before.from);
    if (before.mark === '@') onChosen(offer.key, before.from, before.from + offer.text.length);
  };

  const key = (event: KeyboardEvent): boolean => {
    const offer = offers[at];
    if (!offer) return false;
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
        // biome-ignore lint/a11y/useKeyWithClickEvents: the field hears the keys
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
  const found = membersOf(room)
    .filter(({ id, name }) => id !== me.peek() && matches(name, word))
    .map(({ id, name }) => ({ id, name, begins: fold(name).startsWith(wanted) }));
  // Who is called so comes before who has it as a further name.
  found.sort((a, b) => Number(b.begins) - Number(a.begins) || a.name.localeCompare(b.name));
  const offers = found.slice(0, MOST).map(({ id, name }) => ({
    key: id,
    text: `@${name}`,
    content: (
      <>
        <Avatar id={id} size="s" /> {name} <small>{whatOf(personOf(id).peek())}</small>
      </>
    ),
  }));
  const groups = (await readMentionableGroups().catch(() => []))
    .filter(({ name = '' }) => matches(name, word))
    .slice(0, MOST_GROUPS)
    .map(({ id = '', name = '', members = 0, creator }) => ({
      key: id,
      text: `@${name}`,
      content: (
        <>
          <Icon of={UsersRound} size={20} /> {name}{' '}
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
  const all = EVERYBODY.startsWith(word.toLowerCase()) ? [everybody] : [];
  // However many people fit, some groups are offered.
  return [...offers.slice(0, MOST - groups.length), ...groups, ...all];
}

async function emoji(word: string): Promise<Offer[]> {
  if (word.length < EMOJI_LETTERS) return [];
  const all = (await readEmoji()).flatMap(({ emoji }) => emoji);
  return findEmoji(all, word, MOST).map(([emoji, name]) => ({
    key: emoji,
    text: emoji,
    content: (
      <>
        <EmojiOf text={emoji} /> <span>{name}</span>
      </>
    ),
  }));
}
