import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import { readerLast, useFoundPeople } from '../directory.ts';
import { me } from '../session.ts';
import { t } from '../words.ts';
import { Avatar } from './avatar.tsx';
import { Choice, type ChoiceItem } from './choice.tsx';
import { nameOf, whatOf } from './name.ts';

const MOST = 8;
/** More users are requested than shown, because some may be filtered out. */
const MOST_ASKED = 50;

interface Props {
  onPick: (person: string) => void;
  /** Whether the current user can be picked. */
  withReader?: boolean;
  /** The hint shown beside the current user's name. */
  readerHint?: string;
  /** The ids of users to exclude. */
  without?: readonly string[];
  /** An item shown above the users while the query is empty. */
  first?: ChoiceItem | undefined;
  /** Returns additional results for a query, which are shown below the users. */
  others?: (words: string) => ChoiceItem[];
}

/** A search field for picking a user by name. */
export function PersonPicker({ onPick, withReader = false, readerHint, without = [], first, others }: Props): VNode {
  const [words, setWords] = useState('');
  const found = useFoundPeople(words, MOST_ASKED)
    .filter(({ id = '' }) => (withReader || id !== me.peek()) && !without.includes(id))
    .slice(0, MOST)
    .sort(readerLast);
  return (
    <Choice
      label={t('find-person')}
      words={words}
      onWords={setWords}
      items={[
        ...(first && !words ? [first] : []),
        ...found.map(person => ({
          key: person.id as string,
          pick: () => {
            setWords('');
            onPick(person.id as string);
          },
          content: (
            <>
              <Avatar id={person.id as string} size="s" /> <span class="name">{nameOf(person)}</span>
              <small>{(person.id === me.value && readerHint) || whatOf(person)}</small>
            </>
          ),
        })),
        ...(words && others ? others(words) : []),
      ]}
    />
  );
}
