// Client logic for isolated offices and failovers.
import type { ActJson } from '../gen/hansard/v1/account_pb.ts';
import type { NodeJson } from '../gen/hansard/v1/cluster_pb.ts';

const REVOKING = new Set([
  'CutPerson',
  'EndContact',
  'EndCredential',
  'EndScope',
  'MakeRoomPrivate',
  'OffboardPerson',
  'RemoveMember',
  'SetAccountEnd',
  'SetBotOwner',
  'SetPersonZone',
]);

/** Whether a successful request may have taken access away from a user. */
export function revokesAccess(
  method: string,
  body: { active?: boolean; role?: string },
  { act }: { act?: ActJson },
): boolean {
  const name = method.slice(method.indexOf('/') + 1);
  if (name === 'SetPersonActive') return !body.active;
  if (name === 'SetMemberRole') return body.role !== 'ROLE_OWNER';
  if (name === 'ConfirmAct') return !act?.rescue && !act?.setOffice;
  return REVOKING.has(name);
}

/** The last contact with any node of a site, in milliseconds; 0 if unknown. */
export function lastContact(nodes: NodeJson[], site: string): number {
  return Math.max(0, ...nodes.filter(node => node.site === site).map(node => Date.parse(node.lastHeard ?? '') || 0));
}

/**
 * The request id that confirms a scheduled message after a failover. All clients derive the same id, so the message is
 * sent once.
 */
export const confirmationId = (seq: string): string => ((0xc0f1n << 64n) | BigInt(seq)).toString(16).padStart(32, '0');
