// Joins a call in a new tab, because the content security policy forbids frames from other hosts.
import { signal } from '@preact/signals';
import type { VNode } from 'preact';
import type { JoinCallResponseJson } from '../../gen/hansard/v1/call_pb.ts';
import { showError } from '../room/actions.ts';
import { incomingCall, request } from '../session.ts';
import { Dialog } from '../ui/dialog.tsx';
import { t } from '../words.ts';

/**
 * The call's URL if the browser blocked the new tab, as it does after a slow response. A dialog then offers the link.
 */
const blockedUrl = signal('');
let isJoining = false;

export async function join({ room, seq }: { room?: string; seq?: string }): Promise<void> {
  if (isJoining) return;
  isJoining = true;
  incomingCall.value = undefined;
  try {
    const { url = '' } = await request<JoinCallResponseJson>('MessageService/JoinCall', { room, seq });
    // A retry has no URL if the call was deleted after the first attempt.
    const tab = url ? window.open(url) : null;
    if (tab) tab.opener = null;
    else blockedUrl.value = url;
  } catch (error) {
    showError(error);
  }
  isJoining = false;
}

export function BlockedTab(): VNode | null {
  if (!blockedUrl.value) return null;
  const close = (): void => {
    blockedUrl.value = '';
  };
  return (
    <Dialog title={t('call-ready')} onClose={close}>
      <footer>
        <a
          class="button primary"
          href={blockedUrl.value}
          target="_blank"
          rel="noreferrer"
          autofocus
          onClick={() => setTimeout(close)}
        >
          {t('call-open')}
        </a>
      </footer>
    </Dialog>
  );
}
