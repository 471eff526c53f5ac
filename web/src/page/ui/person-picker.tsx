import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import { readerLast, useFoundPeople } from '../directory.ts';
import { me } from '../session.ts';
import { t } from '../words.ts';
import { Avatar } from './avatar.tsx';
import { Choice, type ChoiceItem } from './choice.tsx';
import { nameOf, whatOf } from './name.ts';

const MOST = 8;
/** Some of them may be left out. */
const MOST_ASKED = 50;

interface Props {
  onPick: (person: string) => void;
  /** The reader can be picked, too. */
  withReader?: boolean;
  /** What picking the reader leads to, said beside their name. */
  readerHint?: string;
  /** Who need not be offered, by their ids. */
  without?: readonly string[];
  /** Stands above the people while nothing is typed. */
  first?: ChoiceItem | undefined;
  /** What else these words find; it stands below the people. */
  others?: (words: string) => ChoiceItem[];
}

/** A field in which one finds a person by name. */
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
