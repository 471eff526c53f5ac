// Sends invitations by e-mail in bulk. The list and its results outlast the dialog, and a visit to another page.
import { signal } from '@preact/signals';
import type { InviteByEmailResponseJson } from '../../gen/hansard/v1/operator_pb.ts';
import { type AddressList, linesOf, parseAddresses } from '../../model/address-list.ts';
import { isFinal } from '../../model/retries.ts';
import { generateId } from '../../shared/id.ts';
import { forgetPeople } from '../directory.ts';
import { messageOf } from '../room/open-room.ts';
import { cachePeople, call } from '../session.ts';

/** Leaves most of the session's calls to other tabs. If a router limits the rate, the session waits and retries. */
const MAX_CONCURRENT = 4;

export type Invitation = AddressList['invitees'][number] & {
  requestId: string;
  state: 'waiting' | 'sending' | 'invited' | 'exists' | 'deactivated' | 'failed' | 'stopped';
  fault?: string;
};

export const typedList = signal('');
/** Empty while the list is being edited. */
export const invitations = signal<readonly Invitation[]>([]);
/** Changes whenever accounts may have been created. */
export const invitationRounds = signal(0);
let senders = 0;

export const isPending = ({ state }: Invitation): boolean => state === 'waiting' || state === 'sending';
export const isUnsent = ({ state }: Invitation): boolean => state === 'failed' || state === 'stopped';

function change(isAffected: (invitation: Invitation) => boolean, changes: Partial<Invitation>): void {
  invitations.value = invitations.peek().map(it => (isAffected(it) ? { ...it, ...changes } : it));
}

export function sendInvitations({ invitees }: AddressList): void {
  invitations.value = invitees.map(invitee => ({ ...invitee, requestId: generateId(), state: 'waiting' }));
  startSenders();
}

/** Retries the invitation of one address, or all that are unsent. */
export function retryInvitations(email?: string): void {
  change(it => isUnsent(it) && (!email || it.email === email), { state: 'waiting' });
  startSenders();
}

export const stopInvitations = (): void => change(({ state }) => state === 'waiting', { state: 'stopped' });

/** Returns to the list, which keeps the lines that still need attention. */
export function keepRemainingLines(): void {
  const text = typedList.peek();
  const kept = new Set([...parseAddresses(text).bad, ...invitations.peek().filter(isUnsent)].map(it => it.number));
  typedList.value = linesOf(text)
    .filter((_, at) => kept.has(at + 1))
    .join('\n');
  invitations.value = [];
}

function startSenders(): void {
  for (let free = MAX_CONCURRENT - senders; free > 0; free--) void sendWaiting();
}

async function sendWaiting(): Promise<void> {
  const next = (): Invitation | undefined => invitations.peek().find(({ state }) => state === 'waiting');
  senders++;
  for (let invitation = next(); invitation; invitation = next()) await send(invitation);
  if (--senders) return;
  forgetPeople();
  invitationRounds.value++;
}

async function send({ requestId, name, email }: Invitation): Promise<void> {
  const update = (changes: Partial<Invitation>): void => change(it => it.email === email, changes);
  update({ state: 'sending' });
  try {
    const body = { requestId, name, email };
    const { person = {} } = await call<InviteByEmailResponseJson>('OperatorService/InviteByEmail', body);
    cachePeople([person]);
    update({ state: person.inactive ? 'deactivated' : person.invitationPending ? 'invited' : 'exists' });
  } catch (error) {
    update({ state: 'failed', fault: messageOf(error), requestId: isFinal(error) ? generateId() : requestId });
  }
}
