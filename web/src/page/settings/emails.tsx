import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import type { GetAccountResponseJson } from '../../gen/hansard/v1/account_pb.ts';
import { showError } from '../room/actions.ts';
import { account } from '../server.ts';
import { call, request } from '../session.ts';
import { t } from '../words.ts';

export function Emails(): VNode {
  // The chosen value, while it is being saved.
  const [pending, setPending] = useState<boolean>();
  const change = async (isOn: boolean): Promise<void> => {
    setPending(isOn);
    try {
      // Read the digest settings again: `SetDigest` replaces all fields, and another client may have changed some.
      const found = await call<GetAccountResponseJson>('AccountService/GetAccount', {});
      const digest = { ...found.digest, off: !isOn };
      await request('AccountService/SetDigest', { digest });
      account.value = { ...found, digest };
    } catch (error) {
      showError(error);
    }
    setPending(undefined);
  };
  return (
    <label class="choice-line">
      <input
        type="checkbox"
        checked={pending ?? !account.value.digest?.off}
        aria-busy={pending !== undefined}
        onClick={event => (pending === undefined ? void change(event.currentTarget.checked) : event.preventDefault())}
      />
      <span>{t('emails-on')}</span>
    </label>
  );
}
