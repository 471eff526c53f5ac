// Autocompletion in the composer: names after @, emoji after :, rooms after # and commands after /.
import { UsersRound } from 'lucide';
import type { VNode } from 'preact';
import { useId, useState } from 'preact/hooks';
import { findEmoji } from '../../model/emoji.ts';
import { fold } from '../../model/find.ts';
import { completes, EVERYONE, EVERYONE_ALIASES, wordBefore } from '../../model/mentions.ts';
import { isInCode } from '../../model/text.ts';
import { namedGroups, readMentionableGroups } from '../groups.ts';
import { hasLevel2 } from '../server.ts';
import { me, personOf } from '../session.ts';
import { Avatar } from '../ui/avatar.tsx';
import { EmojiOf } from '../ui/custom-emoji.tsx';
import { readEmoji } from '../ui/emoji-list.ts';
import { Icon } from '../ui/icon.tsx';
import { insert } from '../ui/insert.ts';
import { detailsOf, nameOf } from '../ui/name.ts';
import { t } from '../words.ts';
import { loadExtras, writingExtras } from '../writing/lazy.ts';
import { hasUnloadedMembers, isNonMember, membersOf, readMembers } from './members.ts';

const MAX_SUGGESTIONS = 7;
const MAX_GROUPS = 3;
/** A single letter after a colon is more often an emoticon than a search. */
const MIN_EMOJI_QUERY = 2;

export interface Suggestion {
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
  update(field: HTMLTextAreaElement): void;
  /** Handles a key press. Returns whether the list consumed it. */
  key(event: KeyboardEvent): boolean;
}

/** `onChosen` receives the id of a picked mention, and its range in the text. */
export function useCompletion(room: string, onChosen: (id: string, from: number, to: number) => void): Completion {
  const id = useId();
  const [suggestions, setSuggestions] = useState<Suggestion[]>([]);
  const [at, setAt] = useState(0);

  const update = (field: HTMLTextAreaElement): void => {
    const before = field.selectionStart === field.selectionEnd && wordBefore(field.value, field.selectionStart);
    if (!before) {
      const extras = field.selectionStart === field.selectionEnd && writingExtras.peek();
      const typed = field.value.slice(0, field.selectionStart);
      const onMore = (): void => update(field);
      const found = extras
        ? [...extras.commandSuggestions(room, typed, onMore), ...extras.roomSuggestions(typed, onMore)]
        : [];
      if (suggestions.length || found.length) setSuggestions(found);
      setAt(0);
      replaceShortcode(field).catch(() => undefined);
      return;
    }
    // Enter may be pressed before the new suggestions arrive, so drop those that no longer match.
    if (before.mark === '@' && suggestions.length)
      setSuggestions(suggestions.filter(({ text }) => completes(text.slice(1), before.word)));
    const isCurrent = (): boolean => wordBefore(field.value, field.selectionStart)?.word === before.word;
    const suggestion =
      before.mark === '@'
        ? (field.value.startsWith('/invite ') ? nonMembers : people)(room, before.word)
        : emoji(before.word);
    suggestion.then(
      found => {
        if (!isCurrent()) return;
        setAt(0);
        setSuggestions(found);
      },
      () => setSuggestions([]),
    );
  };

  const take = (field: HTMLTextAreaElement, suggestion: Suggestion): void => {
    const before = wordBefore(field.value, field.selectionStart);
    setSuggestions([]);
    if (suggestion.from !== undefined) return insert(field, `${suggestion.text} `, suggestion.from);
    if (!before) return;
    insert(field, `${suggestion.text} `, before.from);
    if (before.mark === '@') onChosen(suggestion.key, before.from, before.from + suggestion.text.length);
  };

  const key = (event: KeyboardEvent): boolean => {
    const suggestion = suggestions[at];
    if (!suggestion) return false;
    // The suggestions apply only to the cursor's previous position.
    if (/^(?:ArrowLeft|ArrowRight|Home|End)$/.test(event.key)) setSuggestions([]);
    const step = { ArrowDown: 1, ArrowUp: -1 }[event.key];
    if (step) {
      const next = (at + step + suggestions.length) % suggestions.length;
      setAt(next);
      document.getElementById(id)?.children[next]?.scrollIntoView({ block: 'nearest' });
    } else if (event.key === 'Enter' || event.key === 'Tab')
      take(event.currentTarget as HTMLTextAreaElement, suggestion);
    else if (event.key === 'Escape') setSuggestions([]);
    else return false;
    event.preventDefault();
    return true;
  };

  const list = suggestions.length ? (
    <div class="completion" id={id} role="listbox" aria-label={t('completions')}>
      {suggestions.map((suggestion, index) => (
        // biome-ignore lint/a11y/useKeyWithClickEvents: the text field handles the keys
        // biome-ignore lint/a11y/useFocusableInteractive: the focus stays in the field
        <div
          key={suggestion.key}
          role="option"
          class="option"
          aria-selected={index === at}
          onPointerDown={event => event.preventDefault()}
          onClick={event => {
            const field = event.currentTarget.closest('form')?.querySelector('textarea');
            if (field) take(field, suggestion);
          }}
        >
          {suggestion.content}
        </div>
      ))}
    </div>
  ) : null;
  return { list, update, key };
}

async function people(room: string, word: string): Promise<Suggestion[]> {
  if (!hasLevel2.peek()) return [];
  await readMembers(room);
  const query = fold(word);
  const names = [...membersOf(room), ...namedGroups()].map(({ name }) => fold(name)).concat(EVERYONE_ALIASES);
  // The name is complete, so close the list and let Enter send the message.
  if (word.includes(' ') && names.includes(query.trim())) return [];
  const found = membersOf(room)
    .filter(({ id, name }) => id !== me.peek() && completes(name, word))
    .map(({ id, name }) => ({ id, name, begins: fold(name).startsWith(query) }));
  // Names that start with the query come before names that only contain it as a later word.
  found.sort((a, b) => Number(b.begins) - Number(a.begins) || a.name.localeCompare(b.name));
  const suggestions = found.slice(0, MAX_SUGGESTIONS).map(({ id }) => personSuggestion(room, id));
  const groups = (await readMentionableGroups().catch(() => []))
    .filter(({ name = '' }) => completes(name, word))
    .slice(0, MAX_GROUPS)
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
  const everyone = {
    key: EVERYONE,
    text: `@${EVERYONE}`,
    content: (
      <>
        <strong>@{EVERYONE}</strong> <small>{t('everybody-here')}</small>
      </>
    ),
  };
  const all = EVERYONE.startsWith(query) || EVERYONE_ALIASES.includes(query) ? [everyone] : [];
  // Reserve space for groups, however many users match.
  const here = [...suggestions.slice(0, MAX_SUGGESTIONS - groups.length), ...groups, ...all];
  const isEnough = here.length >= (hasUnloadedMembers(room) ? MAX_SUGGESTIONS : 1);
  if (isEnough || !word || names.some(name => query.startsWith(`${name} `))) return here;
  return [...here, ...(await nonMembers(room, word))].slice(0, MAX_SUGGESTIONS);
}

async function nonMembers(room: string, word: string): Promise<Suggestion[]> {
  const [{ findPeople }] = await Promise.all([loadExtras(), readMembers(room)]);
  const here = new Set(membersOf(room).map(({ id }) => id)).add(me.peek());
  return (await findPeople(word.trim()))
    .filter(person => !here.has(person.id ?? '') && completes(nameOf(person), word))
    .map(({ id = '' }) => personSuggestion(room, id));
}

function personSuggestion(room: string, id: string): Suggestion {
  const person = personOf(id).peek();
  const notes = [person?.bot && t('bot'), isNonMember(room, id) && t('not-in-room'), detailsOf(person)];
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

async function emoji(word: string): Promise<Suggestion[]> {
  if (word.length < MIN_EMOJI_QUERY) return [];
  const all = (await readEmoji()).flatMap(({ emoji }) => emoji);
  return findEmoji(all, word, MAX_SUGGESTIONS).map(([emoji, name]) => ({
    key: emoji,
    text: emoji,
    content: (
      <>
        <EmojiOf text={emoji} /> <span class="name">{name}</span>
      </>
    ),
  }));
}
