// The call state that is always loaded. The components are loaded only if the company has enabled calls.
import { effect, signal } from '@preact/signals';
import type { GetCallSettingsResponseJson } from '../../gen/hansard/v1/call_pb.ts';
import { isNotes, type Room } from '../../shared/messages.ts';
import { hasLevel3 } from '../server.ts';
import { call, link } from '../session.ts';
import { lazy } from '../ui/lazy.tsx';

/** Undefined if calls are not enabled. */
export const callSettings = signal<GetCallSettingsResponseJson | undefined>(undefined);
/** The room for which the start-call dialog is open. */
export const startingCall = signal('');

effect(() => {
  if (!hasLevel3.value || link.value !== 'up') return;
  call<GetCallSettingsResponseJson>('MessageService/GetCallSettings', {}).then(
    settings => {
      callSettings.value = settings.provider || settings.linkHosts ? settings : undefined;
    },
    () => undefined,
  );
});

export function mayCall(room: Room): boolean {
  const settings = callSettings.value;
  if (!settings || room.closed || room.asOf || isNotes(room) || (room.outside && !settings.withOutsiders)) return false;
  return !room.postingRestricted || room.role === 'ROLE_OWNER';
}

const load = () => import('./calls.tsx');

export const CallButton = lazy(async () => (await load()).CallButton, true);
export const CallCard = lazy(async () => (await load()).CallCard, true);
export const CallOverlays = lazy(async () => (await load()).CallOverlays, true);
