import type { VNode } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import type { CheckPolicyResponseJson, EndingRuleJson, SplitRoomJson } from '../../gen/hansard/v1/policy_pb.ts';
import { MAX_NAMES, namesOf } from '../operate/names.ts';
import { Unreviewed } from '../operate/unreviewed.tsx';
import { messageOf } from '../room/open-room.ts';
import { call } from '../session.ts';
import { Loading } from '../ui/states.tsx';
import { t } from '../words.ts';

/** The number of rooms that the list shows at first, and that each "Show more" adds. */
const PAGE = 200;

/**
 * Lists the rooms and DMs that would lose members under a policy. With an empty text, lists the active rules that
 * recently stopped applying to some users.
 */
export function Splits({ text }: { text: string }): VNode {
  const [found, setFound] = useState<SplitRoomJson[]>();
  const [ending, setEnding] = useState<EndingRuleJson[]>([]);
  const [unreviewed, setUnreviewed] = useState<EndingRuleJson[]>([]);
  const [limit, setLimit] = useState(PAGE);
  const [fault, setFault] = useState('');
  useEffect(() => {
    let isCurrent = true;
    const read = async (): Promise<void> => {
      const rooms: SplitRoomJson[] = [];
      let pageToken = '';
      do {
        const page = await call<CheckPolicyResponseJson>('PolicyService/CheckPolicy', { text, pageToken });
        rooms.push(...(page.rooms ?? []));
        if (isCurrent && page.ending) setEnding(page.ending);
        if (isCurrent && page.unreviewed) setUnreviewed(page.unreviewed);
        pageToken = page.nextPageToken ?? '';
      } while (pageToken && isCurrent && rooms.length <= limit);
      if (isCurrent) setFound(rooms);
    };
    read().catch(error => isCurrent && setFault(messageOf(error)));
    return () => {
      isCurrent = false;
    };
  }, [text, limit]);
  if (fault)
    return (
      <p class="fault" role="alert">
        {fault}
      </p>
    );
  if (!found) return <Loading />;
  const endings = ending.map(({ rule = '', people = '0', some }) => (
    <p key={rule} class="quiet">
      {t(text ? 'rules-end' : 'rules-ended', { rule, people: Number(people), names: namesOf(some) })}
    </p>
  ));
  if (!text) return <section aria-live="polite">{ending.length ? endings : <p>{t('rules-none-ended')}</p>}</section>;
  return (
    <section aria-live="polite">
      {endings}
      {unreviewed.map(rule => (
        <p key={rule.rule} class="warning">
          <Unreviewed rule={rule} />
        </p>
      ))}
      <h2>{t('rules-splits', { rooms: found.length, most: found.length > limit ? 'yes' : 'no' })}</h2>
      <ul class="lines">
        {found.slice(0, limit).map(room => (
          <Split key={room.room} room={room} />
        ))}
      </ul>
      {found.length > limit && (
        <button type="button" class="button" onClick={() => setLimit(limit + PAGE)}>
          {t('more-found')}
        </button>
      )}
    </section>
  );
}

function Split({ room: { name, members, leaving = [] } }: { room: SplitRoomJson }): VNode {
  const names = namesOf(leaving);
  const more = Math.max(0, leaving.length - MAX_NAMES);
  return (
    <li>
      <div>
        <strong>{name || t('direct-talk')}</strong>
        <small>
          {name ? t('rules-leave', { names, more, members: Number(members ?? 0) }) : t('rules-parted', { names })}
        </small>
      </div>
    </li>
  );
}
