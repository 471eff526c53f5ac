// The text of the room events about webhooks.
import type { VNode } from 'preact';
import type { EventJson } from '../../shared/messages.ts';
import { personOf } from '../session.ts';
import { nameOf } from '../ui/name.ts';
import { t } from '../words.ts';

export function HookEvent({ event }: { event: EventJson }): VNode {
  const { kind = '', sender = '', person = '', hookKind = '', hookCommand = '', hookHost = '', targetSeq } = event;
  const args = {
    kind,
    who: nameOf(personOf(sender).value),
    name: nameOf(personOf(person).value),
    type: hookKind,
    command: hookCommand,
    host: hookHost,
    skipped: targetSeq ? 'yes' : 'no',
  };
  return <>{t('event-hook', args)}</>;
}
