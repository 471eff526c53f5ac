// Autocompletes `from:`, `in:` and `has:`. A picked suggestion becomes a filter, so users need not know exact names.

import { AtSign, Paperclip } from 'lucide';
import type { VNode } from 'preact';
import { useEffect, useId, useState } from 'preact/hooks';
import { matches } from '../../model/find.ts';
import { type Filter, partialFilter } from '../../model/search.ts';
import { findPeople } from '../directory.ts';
import { RoomIcon, titleOf } from '../room/title.tsx';
import { hasLevel3 } from '../server.ts';
import { me, personOf, rooms } from '../session.ts';
import { Avatar } from '../ui/avatar.tsx';
import { Icon } from '../ui/icon.tsx';
import { isComposing } from '../ui/keys.ts';
import { detailsOf, nameOf } from '../ui/name.ts';
import { t } from '../words.ts';

const MAX_SUGGESTIONS = 6;

interface Suggestion {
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
  const [suggestions, setSuggestions] = useState<Suggestion[]>([]);
  const [at, setAt] = useState(0);
  const word = partialFilter(text);
  useEffect(() => {
    let isCurrent = true;
    setAt(0);
    Promise.resolve(word ? { from: people, in: ownRooms, has: contents }[word.filter](word.prefix) : []).then(
      found => isCurrent && setSuggestions(found),
      () => undefined,
    );
    return () => {
      isCurrent = false;
    };
  }, [word?.filter, word?.prefix]);

  const take = (suggestion: Suggestion): void => {
    setSuggestions([]);
    if (word) pick(word.filter, suggestion.id, word.rest);
  };
  const key = (event: KeyboardEvent): boolean => {
    const suggestion = suggestions[at];
    if (!suggestion || isComposing(event)) return false;
    const step = { ArrowDown: 1, ArrowUp: -1 }[event.key];
    if (step) setAt((at + step + suggestions.length) % suggestions.length);
    else if (event.key === 'Enter' || event.key === 'Tab') take(suggestion);
    else if (event.key === 'Escape') setSuggestions([]);
    else return false;
    event.preventDefault();
    return true;
  };
  const list = suggestions.length ? (
    <div class="suggestions" id={id} role="listbox" aria-label={t('completions')}>
      {suggestions.map((suggestion, index) => (
        // biome-ignore lint/a11y/useKeyWithClickEvents: the text field handles the keys
        // biome-ignore lint/a11y/useFocusableInteractive: the focus stays in the field
        <div
          key={suggestion.id}
          role="option"
          class="option"
          aria-selected={index === at}
          onPointerDown={event => event.preventDefault()}
          onClick={() => take(suggestion)}
        >
          {suggestion.content}
        </div>
      ))}
    </div>
  ) : null;
  return { list, key };
}

async function people(prefix: string): Promise<Suggestion[]> {
  const found = (await findPeople(prefix, MAX_SUGGESTIONS)).map(({ id = '' }) => id).filter(id => id !== me.peek());
  const own = 'me'.startsWith(prefix.toLowerCase()) ? [me.peek()] : [];
  return [...own, ...found].slice(0, MAX_SUGGESTIONS).map(id => ({
    id,
    content: (
      <>
        <Avatar id={id} size="s" /> {nameOf(personOf(id).peek())} <small>{detailsOf(personOf(id).peek())}</small>
      </>
    ),
  }));
}

function ownRooms(prefix: string): Suggestion[] {
  const found = rooms.peek().filter(room => matches(titleOf(room), prefix));
  return found.slice(0, MAX_SUGGESTIONS).map(room => ({
    id: room.id,
    content: (
      <>
        <RoomIcon room={room} /> {titleOf(room)}
      </>
    ),
  }));
}

/** Suggestions for `has:`. Each id is the `Query` field that the suggestion sets. */
function contents(prefix: string): Suggestion[] {
  const all = [
    ...(hasLevel3.peek() ? [{ id: 'withFile', word: 'file', icon: Paperclip, label: t('has-file') }] : []),
    { id: 'toMe', word: 'mentions', icon: AtSign, label: t('mentions-me') },
  ];
  return all
    .filter(({ word, label }) => matches(`${word} ${label}`, prefix))
    .map(({ id, word, icon, label }) => ({
      id,
      content: (
        <>
          <Icon of={icon} /> {label} <small>has:{word}</small>
        </>
      ),
    }));
}
