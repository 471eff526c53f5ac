// Office components: a room's home office, unreachable rooms, and the branches that continue their conversations.
import '../../styles/offices.css';
import { Building2, GitBranch, Unplug } from 'lucide';
import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import type { RoomJson } from '../../gen/hansard/v1/room_pb.ts';
import { dayAndTimeOf } from '../../model/time.ts';
import type { EventJson, Room } from '../../shared/messages.ts';
import { MAX_KEPT } from '../../shared/provisional.ts';
import { panel } from '../panel/open.ts';
import { showError } from '../room/actions.ts';
import { titleOf } from '../room/title.tsx';
import { navigate } from '../route.ts';
import { office, personOf, provisional, refresh, request, roomOf } from '../session.ts';
import { Icon } from '../ui/icon.tsx';
import { nameOf, stripBidi } from '../ui/name.ts';
import { loadTranslations, t } from '../words.ts';
import { officeName } from './place.ts';

export { showWarnings, unreachedWarnings, warnIfRevoked } from './unreached.tsx';

await loadTranslations(import.meta.glob<string>('./words/*.ftl', { query: '?raw', import: 'default' }));

export function IsolationBanner(): VNode | null {
  const { site = '', alone } = office.value ?? {};
  if (!alone) return null;
  const [since, until] = [alone.since, alone.until].map(time => dayAndTimeOf(Date.parse(time ?? '') || Date.now()));
  return (
    <p>
      <Icon of={Unplug} size={16} />{' '}
      {t('office-alone', { office: officeName(site) || t('this-office'), since: since ?? '', until: until ?? '' })}
      {provisional.value.length >= MAX_KEPT && ` ${t('provisional-full')}`}
    </p>
  );
}

/** The banner above the composer in an unreachable room or a branch. */
export function ReachabilityBanner({ room }: { room: Room }): VNode {
  if (!room.asOf) return <Origin id={room.origin} />;
  const args = { room: titleOf(room), home: officeName(room.home), kind: room.peer ? 'talk' : 'room' };
  const mayBranch = !room.postingRestricted && !room.peer && !room.origin && !room.closed && room.asOf > 0;
  return (
    <div class="reach away" role="status">
      <Icon of={Unplug} />
      <p>
        <strong>{room.home ? t('away-at-home', args) : t('room-away', args)}</strong>{' '}
        {room.asOf > 0 && t('room-as-of', { time: dayAndTimeOf(room.asOf) })} {!room.closed && t('away-waits')}
      </p>
      {mayBranch && <BranchButton origin={room.id} className="button primary" label={t('talk-on-here')} />}
    </div>
  );
}

function Origin({ id }: { id: string }): VNode {
  const origin = roomOf(id).value;
  return (
    <div class="reach" role="note">
      <Icon of={GitBranch} size={16} />
      <p>{origin ? t('branch-of', { room: titleOf(origin), away: origin.asOf ? 'yes' : 'no' }) : t('branch')}</p>
      {origin && (
        <a class="link" href={`/rooms/${id}`}>
          {t('to-origin', { room: titleOf(origin) })}
        </a>
      )}
    </div>
  );
}

interface BranchButtonProps {
  origin: string;
  /** The branch to open. If absent, the button opens the branch in the user's office. */
  branch?: string;
  className: string;
  label: string;
}

function BranchButton({ origin, branch = '', className, label }: BranchButtonProps): VNode {
  const [isBusy, setBusy] = useState(false);
  const enter = async (): Promise<void> => {
    if (isBusy) return;
    setBusy(true);
    if (!roomOf(branch).peek()) {
      const { room } = await request<{ room: RoomJson }>('RoomService/BranchRoom', { room: origin, branch });
      refresh();
      return navigate(`/rooms/${room.id}`);
    }
    navigate(`/rooms/${branch}`);
  };
  const click = (): void =>
    void enter()
      .catch(showError)
      .finally(() => setBusy(false));
  return (
    // In a message list, the button is reached with the arrow keys, like all controls in a row.
    <button type="button" class={className} tabIndex={branch ? -1 : 0} aria-busy={isBusy} onClick={click}>
      {label}
    </button>
  );
}

/** The text of an event that is about a branch, or that the cluster created in a branch. */
export function BranchEvent({ event }: { event: EventJson }): VNode {
  const { room = '', branch = '', sender = '', person = '' } = event;
  const args = {
    kind: event.kind ?? '',
    name: stripBidi(event.name ?? ''),
    who: nameOf(personOf(sender).value),
    whom: nameOf(personOf(person).value),
  };
  return (
    <>
      {t('branch-event', args)}{' '}
      {branch && <BranchButton origin={room} branch={branch} className="link" label={t('open-branch')} />}
    </>
  );
}

/** Reports a failover or a restore, and asks the room's owners to repeat lost removals and deletions. */
export function Restored({ event: { room = '', lostOffice, lostSince = '', time = '' } }: { event: EventJson }): VNode {
  const known = roomOf(room).value;
  const format = (at: string): string => dayAndTimeOf(Date.parse(at));
  return (
    <span class="restored">
      {lostOffice && lostSince
        ? t('restored-office', { office: officeName(lostOffice), since: format(lostSince), until: format(time) })
        : t('restored-room')}
      {known?.role === 'ROLE_OWNER' && !known.peer && (
        <>
          {' '}
          {t('restored-owner')}{' '}
          <button type="button" class="link" tabIndex={-1} onClick={() => (panel.value = { kind: 'details' })}>
            {t('restored-members')}
          </button>
        </>
      )}
    </span>
  );
}

export function Home({ room }: { room: Room }): VNode {
  const home = room.home ? t('at-home', { home: officeName(room.home) }) : t('no-home');
  const sites = new Intl.ListFormat(document.documentElement.lang).format(room.confined?.map(officeName) ?? []);
  return (
    <p class="home">
      <Icon of={Building2} size={16} /> {sites ? t('confined-to', { sites }) : home}
    </p>
  );
}

export function HomeChoice(): VNode {
  return (
    <label class="choice-line">
      <input type="checkbox" name="home" value="*" />
      <span>
        {t('no-home')}{' '}
        <small>{t('no-home-text', { office: officeName(office.value?.site ?? '') || t('this-office') })}</small>
      </span>
    </label>
  );
}
