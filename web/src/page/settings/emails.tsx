import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import type { GetAccountResponseJson } from '../../gen/hansard/v1/account_pb.ts';
import { tell } from '../room/actions.ts';
import { account } from '../server.ts';
import { call, request } from '../session.ts';
import { t } from '../words.ts';

export function Emails(): VNode {
  // The chosen value, while it is being saved.
  const [wanted, setWanted] = useState<boolean>();
  const change = async (isOn: boolean): Promise<void> => {
    setWanted(isOn);
    try {
      // All fields are set at once, and another client may have changed the others since this page read them.
      const found = await call<GetAccountResponseJson>('AccountService/GetAccount', {});
      const digest = { ...found.digest, off: !isOn };
      await request('AccountService/SetDigest', { digest });
      account.value = { ...found, digest };
    } catch (error) {
      tell(error);
    }
    setWanted(undefined);
  };
  return (
    <label class="choice-line">
      <input
        type="checkbox"
        checked={wanted ?? !account.value.digest?.off}
        aria-busy={wanted !== undefined}
        onClick={event => (wanted === undefined ? void change(event.currentTarget.checked) : event.preventDefault())}
      />
      <span>{t('emails-on')}</span>
    </label>
  );
}
