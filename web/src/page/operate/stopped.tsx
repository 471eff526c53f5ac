// Lists what was blocked: senders stopped by the spam throttle, which can be released or suspended, and directory syncs
// that would deactivate many users at once.
import { ShieldAlert } from 'lucide';
import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import type { StoppedSendingJson } from '../../gen/hansard/v1/operator_pb.ts';
import { dayAndTimeOf } from '../../model/time.ts';
import { showError } from '../room/actions.ts';
import { personOf, request } from '../session.ts';
import { Icon } from '../ui/icon.tsx';
import { nameOf } from '../ui/name.ts';
import { t } from '../words.ts';
import { SuspendDialog } from './suspend.tsx';
import { readStopped, stopped } from './waiting.ts';

export function Stopped(): VNode | null {
  const all = stopped.value;
  const [suspending, setSuspending] = useState<StoppedSendingJson>();
  const read = (): void => void readStopped().catch(showError);
  const release = (person: string): void =>
    void request('OperatorService/ReleaseSending', { person }).then(read, showError);
  return (
    <>
      {all.length > 0 && (
        <section>
          <h2>{t('stopped')}</h2>
          <ul class="acts stopped">
            {all.map(item => {
              const { person = '', host = '', talks = '0', since = '', until = '', leavers } = item;
              return (
                <li key={person}>
                  <Icon of={ShieldAlert} size={20} />
                  <div>
                    <p>
                      {t('stopped-what', {
                        who: nameOf(personOf(person).value),
                        what: leavers ? 'leavers' : host ? 'link' : 'text',
                        host,
                        talks: Number(talks),
                      })}
                    </p>
                    <small>
                      {t('stopped-when', {
                        since: dayAndTimeOf(Date.parse(since)),
                        until: dayAndTimeOf(Date.parse(until)),
                      })}
                    </small>
                  </div>
                  <div class="buttons">
                    <button type="button" class="button" onClick={() => release(person)}>
                      {t(leavers ? 'leavers-release' : 'stopped-release')}
                    </button>
                    {!leavers && (
                      <button type="button" class="button danger" onClick={() => setSuspending(item)}>
                        {t('cut-off')}
                      </button>
                    )}
                  </div>
                </li>
              );
            })}
          </ul>
        </section>
      )}
      {suspending && (
        <SuspendDialog
          stopped={suspending}
          onClose={() => {
            setSuspending(undefined);
            read();
          }}
        />
      )}
    </>
  );
}
