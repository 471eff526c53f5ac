// Message counts of the most active senders in the last hour. They are loaded only on request, because each query is
// written to the audit log.
import { Gauge } from 'lucide';
import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import type { ListBusiestResponseJson } from '../../gen/hansard/v1/operator_pb.ts';
import { formatSize } from '../../model/size.ts';
import { showError } from '../room/actions.ts';
import { call, personOf } from '../session.ts';
import { Icon } from '../ui/icon.tsx';
import { nameOf } from '../ui/name.ts';
import { t } from '../words.ts';

export function Busiest(): VNode {
  const [busiest, setBusiest] = useState<ListBusiestResponseJson>();
  const load = (): void =>
    void call<ListBusiestResponseJson>('OperatorService/ListBusiest', {}).then(setBusiest, showError);
  const people = busiest?.people ?? [];
  return (
    <section>
      <h2>{t('busiest')}</h2>
      {people.length > 0 && (
        <ul class="lines">
          {people.map(({ person = '', messages = '0', others = '0', bytes = '0' }) => (
            <li key={person}>
              <Icon of={Gauge} size={20} />
              <div>
                <strong>{nameOf(personOf(person).value)}</strong>
                <small>
                  {t('busiest-wrote', {
                    messages: Number(messages),
                    others: Number(others),
                    size: formatSize(Number(bytes)),
                  })}
                </small>
              </div>
            </li>
          ))}
        </ul>
      )}
      <p class="quiet" role="status">
        {busiest && !people.length ? t('busiest-nobody') : t('busiest-text')}{' '}
        {busiest?.estimated && t('busiest-estimated')}
      </p>
      <p>
        <button type="button" class="button" onClick={load}>
          {t('busiest-look')}
        </button>
      </p>
    </section>
  );
}
