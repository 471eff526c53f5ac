// Lists the users that the current user may find. The server searches and sorts, as there may be many thousands.
import { MessageSquare } from 'lucide';
import type { VNode } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import type { ListDirectoryResponseJson as Found } from '../../gen/hansard/v1/person_pb.ts';
import { findPeople } from '../directory.ts';
import { canWriteTo, openDirect } from '../palette.tsx';
import { StatusEmoji, useLocalTime } from '../people.tsx';
import { showError } from '../room/actions.ts';
import { hasLevel3 } from '../server.ts';
import { cachePeople, call, me, personOf } from '../session.ts';
import { Avatar, Outsider } from '../ui/avatar.tsx';
import { Dialog } from '../ui/dialog.tsx';
import { Icon } from '../ui/icon.tsx';
import { lazy } from '../ui/lazy.tsx';
import { byName, nameOf } from '../ui/name.ts';
import { Empty, Loading } from '../ui/states.tsx';
import { t } from '../words.ts';
import { PAGE, SearchBar, ShowMore } from './controls.tsx';

const PersonCard = lazy(async () => (await import('../more.ts')).PersonCard);

const DEBOUNCE_MS = 200;

async function read(query: string, pageToken: string): Promise<Found> {
  try {
    return await call<Found>('PersonService/ListDirectory', { query, pageSize: PAGE, pageToken });
  } catch (error) {
    if (hasLevel3.peek() || pageToken) throw error;
    // Older servers do not support ListDirectory.
    const found = await findPeople(query, PAGE);
    return {
      people: found.filter(({ inactive, bot }) => !inactive && !bot).sort(byName),
      incomplete: found.length === PAGE,
    };
  }
}

export function PeopleTab(): VNode {
  const [search, setSearch] = useState({ words: '', pageToken: '' });
  const [found, setFound] = useState<Found & { words: string }>();
  const [opened, setOpened] = useState('');
  useEffect(() => {
    const { words, pageToken } = search;
    let isCurrent = true;
    const show = ({ people = [], ...rest }: Found): void => {
      cachePeople(people);
      if (isCurrent)
        setFound(before => ({ ...rest, words, people: pageToken ? [...(before?.people ?? []), ...people] : people }));
    };
    const timer = setTimeout(() => read(words, pageToken).then(show, showError), words && !pageToken ? DEBOUNCE_MS : 0);
    return () => {
      isCurrent = false;
      clearTimeout(timer);
    };
  }, [search]);
  const pageToken = found?.words === search.words && found.nextPageToken;
  return (
    <>
      <SearchBar label={t('find-colleagues')} onQuery={words => setSearch({ words: words.trim(), pageToken: '' })} />
      {!found && <Loading />}
      {found?.incomplete && <p class="quiet">{t('directory-incomplete')}</p>}
      {found?.people?.length === 0 && <Empty title={t('nothing-found')} />}
      <ul class="tiles">
        {found?.people?.map(({ id = '' }) => (
          <Colleague key={id} id={id} onOpen={() => setOpened(id)} />
        ))}
      </ul>
      {pageToken && <ShowMore onClick={() => setSearch({ ...search, pageToken })} />}
      {opened && (
        <Dialog title={t('profile')} onClose={() => setOpened('')}>
          <PersonCard id={opened} />
        </Dialog>
      )}
    </>
  );
}

function Colleague({ id, onOpen }: { id: string; onOpen: () => void }): VNode {
  const person = personOf(id).value;
  const time = useLocalTime(person?.timeZone ?? '');
  const write = id === me.value ? t('notes-to-self') : t('write-colleague', { name: nameOf(person) });
  return (
    <li>
      <button type="button" class="tile" onClick={onOpen}>
        <Avatar id={id} size="l" presence />
        <span>
          <strong>
            {nameOf(person)}
            <StatusEmoji id={id} />
            <Outsider id={id} />
          </strong>
          <small>{[person?.title, person?.department].filter(Boolean).join(' · ')}</small>
          <small>{[person?.office, time && t('local-time', { time })].filter(Boolean).join(' · ')}</small>
        </span>
      </button>
      {canWriteTo(id) && (
        <button type="button" class="icon-button" aria-label={write} title={write} onClick={() => openDirect(id)}>
          <Icon of={MessageSquare} />
        </button>
      )}
    </li>
  );
}
