// Autocompletes `from:`, `in:` and `has:`. A picked suggestion becomes a filter, so users need not know exact names.

import { AtSign, Paperclip } from 'lucide';
import type { VNode } from 'preact';
import { useEffect, useId, useState } from 'preact/hooks';
import { matches } from '../../model/find.ts';
import { type Filter, wordOf } from '../../model/search.ts';
import { findPeople } from '../directory.ts';
import { RoomIcon, titleOf } from '../room/title.tsx';
import { hasLevel3 } from '../server.ts';
import { me, personOf, rooms } from '../session.ts';
import { Avatar } from '../ui/avatar.tsx';
import { Icon } from '../ui/icon.tsx';
import { isComposing } from '../ui/keys.ts';
import { nameOf, whatOf } from '../ui/name.ts';
import { t } from '../words.ts';

const MOST = 6;

interface Offer {
  id: string;
  content: VNode;
}

export interface Suggestions {
  list: VNode | null;
  /** Handles a key press. Returns whether the list consumed it. */
  key(event: KeyboardEvent): boolean;
}

/** `pick` receives the filter, the picked id, and the text without the partial filter. */
export function useSuggestions(text: string, pick: (filter: Filter, id: string, rest: string) => void): Suggestions {
  const id = useId();
  const [offers, setOffers] = useState<Offer[]>([]);
  const [at, setAt] = useState(0);
  const word = wordOf(text);
  useEffect(() => {
    let isWanted = true;
    setAt(0);
    Promise.resolve(word ? { from: people, in: ownRooms, has: contents }[word.filter](word.begin) : []).then(
      found => isWanted && setOffers(found),
      () => undefined,
    );
    return () => {
      isWanted = false;
    };
  }, [word?.filter, word?.begin]);

  const take = (offer: Offer): void => {
    setOffers([]);
    if (word) pick(word.filter, offer.id, word.rest);
  };
  const key = (event: KeyboardEvent): boolean => {
    const offer = offers[at];
    if (!offer || isComposing(event)) return false;
    const step = { ArrowDown: 1, ArrowUp: -1 }[event.key];
    if (step) setAt((at + step + offers.length) % offers.length);
    else if (event.key === 'Enter' || event.key === 'Tab') take(offer);
    else if (event.key === 'Escape') setOffers([]);
    else return false;
    event.preventDefault();
    return true;
  };
  const list = offers.length ? (
    <div class="suggestions" id={id} role="listbox" aria-label={t('completions')}>
      {offers.map((offer, index) => (
        // biome-ignore lint/a11y/useKeyWithClickEvents: the text field handles the keys
        // biome-ignore lint/a11y/useFocusableInteractive: the focus stays in the field
        <div
          key={offer.id}
          role="option"
          class="option"
          aria-selected={index === at}
          onPointerDown={event => event.preventDefault()}
          onClick={() => take(offer)}
        >
          {offer.content}
        </div>
      ))}
    </div>
  ) : null;
  return { list, key };
}

async function people(begin: string): Promise<Offer[]> {
  const found = (await findPeople(begin, MOST)).map(({ id = '' }) => id).filter(id => id !== me.peek());
  // Support `from:me`.
  const own = 'me'.startsWith(begin.toLowerCase()) ? [me.peek()] : [];
  return [...own, ...found].slice(0, MOST).map(id => ({
    id,
    content: (
      <>
        <Avatar id={id} size="s" /> {nameOf(personOf(id).peek())} <small>{whatOf(personOf(id).peek())}</small>
      </>
    ),
  }));
}

function ownRooms(begin: string): Offer[] {
  const found = rooms.peek().filter(room => matches(titleOf(room), begin));
  return found.slice(0, MOST).map(room => ({
    id: room.id,
    content: (
      <>
        <RoomIcon room={room} /> {titleOf(room)}
      </>
    ),
  }));
}

/** Suggestions for `has:`. Each id is the `Query` field that the suggestion sets. */
function contents(begin: string): Offer[] {
  const all = [
    ...(hasLevel3.peek() ? [{ id: 'withFile', word: 'file', icon: Paperclip, label: t('has-file') }] : []),
    { id: 'toMe', word: 'mentions', icon: AtSign, label: t('mentions-me') },
  ];
  return all
    .filter(({ word, label }) => matches(`${word} ${label}`, begin))
    .map(({ id, word, icon, label }) => ({
      id,
      content: (
        <>
          <Icon of={icon} /> {label} <small>has:{word}</small>
        </>
      ),
    }));
}
