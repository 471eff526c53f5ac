// Invites the current members of a group to a room, and reports those who could not be added.
import type { VNode } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import type { PersonJson } from '../../gen/hansard/v1/person_pb.ts';
import { Refused } from '../../session/fault.ts';
import { needsApproval, refusedAccess } from '../blocked.ts';
import { messageOf } from '../room/open-room.ts';
import { request } from '../session.ts';
import { Dialog } from '../ui/dialog.tsx';
import { nameOf } from '../ui/name.ts';
import { showToast } from '../ui/toast.tsx';
import { t } from '../words.ts';

/** How many invitations are in flight at once, so that a large group does not delay the user's other calls. */
const BATCH_SIZE = 10;
/** How many of the users are named. The others are counted. */
const MAX_NAMED = 50;

export interface Invitees {
  name: string;
  people: PersonJson[];
}

interface Failure {
  person: PersonJson;
  error: unknown;
}

const reasonOf = (error: unknown): string => (error instanceof Refused ? error.fault.reason : '');

export function InviteGroup({ room, name, people, onClose }: Invitees & { room: string; onClose: () => void }): VNode {
  const [progress, setProgress] = useState<{ done: number; failures: Failure[]; isOver?: true }>();
  const isClosed = useRef(false);
  useEffect(() => {
    return () => {
      isClosed.current = true;
    };
  }, []);
  const invite = async (): Promise<void> => {
    const failures: Failure[] = [];
    let done = 0;
    const inviteOne = async (person: PersonJson): Promise<void> => {
      try {
        await request('RoomService/InviteMember', { room, person: person.id });
      } catch (error) {
        if (reasonOf(error) !== 'ALREADY_MEMBER') return void failures.push({ person, error });
      }
      done++;
    };
    setProgress({ done, failures });
    for (let start = 0; start < people.length && !isClosed.current; start += BATCH_SIZE) {
      await Promise.all(people.slice(start, start + BATCH_SIZE).map(inviteOne));
      setProgress({ done, failures });
      // A limit would refuse all further invitations too.
      if (failures.some(({ error }) => reasonOf(error).startsWith('TOO_MANY'))) break;
    }
    setProgress({ done, failures, isOver: true });
    showToast(t('group-invited', { done, all: people.length }));
    if (!failures.length && !isClosed.current) onClose();
  };
  const names = people.slice(0, MAX_NAMED).map(nameOf).join(', ');
  const others = people.length - MAX_NAMED;
  return (
    <Dialog title={t('invite-group', { name })} onClose={onClose}>
      <div class="fields">
        <p>{others > 0 ? t('group-and-others', { names, others }) : names || t('group-is-here')}</p>
        {progress && <p role="status">{t('group-invited', { done: progress.done, all: people.length })}</p>}
        {progress?.failures.map(({ person, error }) => (
          <p key={person.id} class="fault" role="alert">
            {nameOf(person)}: {messageOf(error)}{' '}
            {needsApproval(error) && (
              <button
                type="button"
                class="link"
                onClick={() => (refusedAccess.value = { room, person: person.id ?? '' })}
              >
                {t('request-approval')}
              </button>
            )}
          </p>
        ))}
        <footer>
          {progress ? (
            <button type="button" class="button" onClick={onClose}>
              {t(progress.isOver ? 'close' : 'group-stop')}
            </button>
          ) : (
            <button type="button" class="button primary" disabled={!people.length} onClick={() => void invite()}>
              {t('invite')}
            </button>
          )}
        </footer>
      </div>
    </Dialog>
  );
}
