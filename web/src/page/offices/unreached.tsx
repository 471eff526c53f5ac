// Warns about offices that have not received a change which takes access away.
import { render } from 'preact';
import type { ListUnreachedOfficesResponseJson } from '../../gen/hansard/v1/office_pb.ts';
import { revokesAccess } from '../../model/offices.ts';
import { dayAndTimeOf } from '../../model/time.ts';
import { Refused } from '../../session/fault.ts';
import { callOnce } from '../session.ts';
import { Dialog } from '../ui/dialog.tsx';
import { t } from '../words.ts';
import { officeName } from './place.ts';

/** The server waits 3 s for each office. */
const TIMEOUT_MS = 6000;
const EARLIER_RELEASE = ['METHOD_UNKNOWN', 'LEVEL_TOO_LOW'];

/** The dialog is rendered outside the app's root, so that the warning stays after a sign-out. */
const container = document.createElement('div');

/**
 * Returns a warning for each unreachable office, or a general warning if the check fails or times out. Never rejects.
 */
export function unreachedWarnings(): Promise<string[]> {
  const unknown = [t('unreached-unknown')];
  const checked = callOnce<ListUnreachedOfficesResponseJson>('ClusterService/ListUnreachedOffices', {}).then(
    ({ offices = [] }) =>
      offices.map(({ site = '', until }) =>
        t('unreached-office', { office: officeName(site), until: until ? dayAndTimeOf(Date.parse(until)) : 'none' }),
      ),
    error => (error instanceof Refused && EARLIER_RELEASE.includes(error.fault.reason) ? [] : unknown),
  );
  return Promise.race([checked, new Promise<string[]>(resolve => setTimeout(resolve, TIMEOUT_MS, unknown))]);
}

export function showWarnings(warnings: string[]): void {
  if (!warnings.length) return;
  const close = (): void => render(null, container);
  if (!container.isConnected) document.body.append(container);
  render(
    <Dialog title={t('unreached-title')} onClose={close}>
      {warnings.map(warning => (
        <p key={warning}>{warning}</p>
      ))}
      <p class="quiet">{t('unreached-advice')}</p>
    </Dialog>,
    container,
  );
}

export async function warnIfRevoked(method: string, body: object, response: object): Promise<void> {
  if (revokesAccess(method, body, response)) showWarnings(await unreachedWarnings());
}
