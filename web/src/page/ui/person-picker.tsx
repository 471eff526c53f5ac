import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import { selfLast, useFoundPeople } from '../directory.ts';
import { me } from '../session.ts';
import { t } from '../words.ts';
import { Avatar } from './avatar.tsx';
import { Choice, type ChoiceItem } from './choice.tsx';
import { detailsOf, nameOf } from './name.ts';

const MAX_SHOWN = 8;
/** More users are requested than shown, because some may be filtered out. */
const MAX_REQUESTED = 50;

interface Props {
  onPick: (person: string) => void;
  withSelf?: boolean;
  selfHint?: string;
  /** Includes the locked accounts of imports. */
  withImported?: boolean;
  /** The ids of users to exclude. */
  without?: readonly string[];
  /** An item shown above the users while the query is empty. */
  first?: ChoiceItem | undefined;
  /** Returns additional results for a query, which are shown below the users. */
  others?: (query: string) => ChoiceItem[];
}

export function PersonPicker(props: Props): VNode {
  const { onPick, withSelf = false, selfHint, withImported, without = [], first, others } = props;
  const [query, setQuery] = useState('');
  const found = useFoundPeople(query, MAX_REQUESTED, withImported)
    .filter(({ id = '' }) => (withSelf || id !== me.peek()) && !without.includes(id))
    .slice(0, MAX_SHOWN)
    .sort(selfLast);
  return (
    <Choice
      label={t('find-person')}
      query={query}
      onQuery={setQuery}
      items={[
        ...(first && !query ? [first] : []),
        ...found.map(person => ({
          key: person.id as string,
          pick: () => {
            setQuery('');
            onPick(person.id as string);
          },
          content: (
            <>
              <Avatar id={person.id as string} size="s" /> <span class="name">{nameOf(person)}</span>
              <small>{(person.id === me.value && selfHint) || detailsOf(person)}</small>
            </>
          ),
        })),
        ...(query && others ? others(query) : []),
      ]}
    />
  );
}
