// Asks for confirmation before sending a message that would notify many users, or that mentions a non-member.

import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import { EVERYONE, mentionedIds } from '../../model/mentions.ts';
import { mayInvite } from '../../shared/messages.ts';
import type { DraftContent } from '../drafts.ts';
import { groupSize } from '../groups.ts';
import { isNonMember, MAX_GROUPS, MAX_PEOPLE, membersOf, mentionableIn, mentionsIn } from '../room/members.ts';
import { namesOf } from '../room/title.tsx';
import { me, personOf, roomOf } from '../session.ts';
import { t } from '../words.ts';
import { DialogForm, showDialog } from './dialogs.tsx';
import { inviteAll } from './invite.ts';

/** A message that would notify at least this many users needs the sender's confirmation. */
const CROWD = 20;

/** Returns a warning if the text would notify many users, or an empty string. */
export function crowdWarning(room: string, { text, chosen = [] }: DraftContent): string {
  const { mentionAll, mentionGroups = [] } = mentionsIn(room, text, chosen, '');
  const others = (roomOf(room).peek()?.members ?? 1) - 1;
  const inGroups = mentionGroups.reduce((sum, id) => sum + groupSize(id), 0);
  const people = mentionAll ? others : Math.min(others, inGroups);
  if (people < CROWD) return '';
  const zones = new Set(membersOf(room).flatMap(({ id }) => personOf(id).peek()?.timeZone || []));
  return mentionAll && zones.size > 1 ? t('crowd-in-zones', { people, zones: zones.size }) : t('crowd', { people });
}

/** Returns a warning if the text names more users or groups than one message can mention, or an empty string. */
function limitWarning(room: string, { text, chosen = [] }: DraftContent): string {
  const { mentions = [], mentionGroups = [] } = mentionsIn(room, text, chosen, '');
  if (mentions.length < MAX_PEOPLE && mentionGroups.length < MAX_GROUPS) return '';
  const covered = new Set([...mentions, ...mentionGroups, EVERYONE, me.peek()]);
  const over = [...mentionedIds(text, mentionableIn(room), chosen)].filter(id => !covered.has(id)).length;
  return over ? t('mentions-over', { people: MAX_PEOPLE, groups: MAX_GROUPS, over }) : '';
}

/** Shows a confirmation dialog if needed, and returns whether it did. `send` is called if the user confirms. */
export function askAboutMentions(room: string, writing: DraftContent, send: () => void): boolean {
  if (!writing.text.includes('@')) return false;
  const { mentions = [] } = mentionsIn(room, writing.text, writing.chosen ?? [], '');
  const missing = mentions.filter(person => isNonMember(room, person));
  const warning = `${crowdWarning(room, writing)} ${limitWarning(room, writing)}`.trim();
  if (!warning && !missing.length) return false;
  showDialog(t('audience-title'), <Question room={room} warning={warning} missing={missing} send={send} />);
  return true;
}

interface Props {
  room: string;
  warning: string;
  missing: string[];
  send: () => void;
}

function Question({ room, warning, missing, send }: Props): VNode {
  const [invites, setInvites] = useState(false);
  const known = roomOf(room).value;
  const names = namesOf(missing);
  const submit = async (): Promise<undefined> => {
    if (!invites || (await inviteAll(room, missing))) send();
  };
  return (
    <DialogForm action={t('send')} submit={submit}>
      {warning && <p>{warning}</p>}
      {names && <p>{t('audience-missing', { names, people: missing.length })}</p>}
      {names && known && !known.peer && mayInvite(known) && (
        <label class="choice-line">
          <input type="checkbox" autofocus onChange={event => setInvites(event.currentTarget.checked)} />
          <span>{t('audience-invite', { names })}</span>
        </label>
      )}
    </DialogForm>
  );
}
