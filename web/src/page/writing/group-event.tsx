// The text of the room events about a group that the room's members follow.
import type { VNode } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import type { EventJson } from '../../shared/messages.ts';
import { readGroups } from '../groups.ts';
import { personOf } from '../session.ts';
import { markedNameOf } from '../ui/avatar.tsx';
import { t } from '../words.ts';

/** Stands for all employees, in place of a group's id. */
const EVERYONE = 'everyone';

export function GroupEvent({ event: { kind = '', sender, person, reason = '' } }: { event: EventJson }): VNode {
  const name = useGroupName(kind === 'group_linked' && reason !== EVERYONE ? reason : '');
  const args = {
    kind,
    who: sender ? markedNameOf(personOf(sender).value) : t('system'),
    whom: person ? markedNameOf(personOf(person).value) : '',
    audience: reason === EVERYONE ? EVERYONE : name ? 'named' : 'unknown',
    name,
  };
  return <>{t('event-group', args)}</>;
}

/** Returns an empty string while loading, and if the group has been deleted or the user may not list groups. */
function useGroupName(id: string): string {
  const [name, setName] = useState('');
  useEffect(() => {
    if (!id) return;
    readGroups().then(
      groups => setName(groups.find(group => group.id === id)?.name ?? ''),
      () => undefined,
    );
  }, [id]);
  return name;
}
