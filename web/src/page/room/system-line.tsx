// A single line for a room event that is not a message.
import type { VNode } from 'preact';
import { plainText } from '../../model/text.ts';
import { timeOf } from '../../model/time.ts';
import type { Entry } from '../../model/timeline.ts';
import { BranchEvent, Restored } from '../offices/lazy.ts';
import { personOf, roomOf } from '../session.ts';
import { markedNameOf } from '../ui/avatar.tsx';
import { t } from '../words.ts';
import { writingExtras } from '../writing/lazy.ts';

const KNOWN = new Set([
  'room_created',
  'joined',
  'left',
  'invited',
  'removed',
  'parted',
  'role',
  'topic',
  'owner_named',
  'closed',
  'renamed',
  'archived',
  'unarchived',
  'made_private',
  'history_shared',
  'history_unshared',
  'posting_restricted',
  'posting_opened',
  'pinned',
  'unpinned',
  'erased',
  'file_released',
  'expired',
  'gap',
]);

interface Props {
  entry: Entry;
  isActive: boolean;
  /** Whether the row above is also a system line. */
  isContinuation: boolean;
  /** Whether an auditor reads the line, who sees each account under its own name. */
  isAudit?: boolean;
}

export function SystemLine({ entry, isActive, isContinuation, isAudit }: Props): VNode {
  const { event, arrivals } = entry;
  const extras = writingExtras.value;
  // A removal without a sender was made by the policy, or by the room's group.
  const kind = event.kind === 'removed' && !event.sender ? 'parted' : (event.kind ?? '');
  const followsOrigin = !event.sender && /parted|closed/.test(kind) && roomOf(event.room ?? '').peek()?.origin;
  const isOfBranch = kind.startsWith('branch_') || event.origin || followsOrigin;
  const isOfGroup = kind.startsWith('group_') || (kind === 'parted' && event.reason?.endsWith("room's group"));
  const args = {
    who: event.sender ? markedNameOf(personOf(event.sender).value) : t('system'),
    whom: event.person ? markedNameOf(personOf(event.person).value) : '',
    role: event.role ?? '',
    name: event.name ?? '',
    topic: plainText(event.topic ?? ''),
    named: event.topic ? 'yes' : 'no',
    why: event.reason || event.fileVerdict?.found || '',
    kind,
    cause: event.reason?.startsWith('its owner') ? 'owner' : '',
    gap: entry.gap?.reason ?? '',
    gone: event.goneSeqs?.length ?? 0,
    direct: event.visibility === 'VISIBILITY_DIRECT' || !event.name ? 'yes' : 'no',
  };
  return (
    <p class={isContinuation ? 'system continued' : 'system'} tabIndex={isActive ? 0 : -1} data-seq={entry.seq}>
      {event.imported ? (
        extras && <extras.ImportedEvent events={arrivals ?? [event]} isAudit={isAudit} />
      ) : isOfBranch ? (
        <BranchEvent event={event} />
      ) : kind === 'room_restored' ? (
        <Restored event={event} />
      ) : kind.startsWith('hook_') && extras ? (
        <extras.HookEvent event={event} />
      ) : isOfGroup && extras ? (
        <extras.GroupEvent event={event} />
      ) : (arrivals || (kind === 'invited' && !event.sender)) && extras ? (
        <extras.Arrivals events={arrivals ?? [event]} />
      ) : (
        t(KNOWN.has(kind) ? `event-${kind.replace('_', '-')}` : 'event-other', args)
      )}
      {entry.time > 0 && <time dateTime={new Date(entry.time).toISOString()}>{timeOf(entry.time)}</time>}
    </p>
  );
}
