// Forecasts the size and cost of storage, including files, search indexes and backups.
import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import type {
  MeasureClusterResponseJson,
  MeasureFilesResponseJson,
  ShardMeasuresJson,
} from '../../gen/hansard/v1/cluster_pb.ts';
import { forecast, hasArchive, measuredSeconds, type Plan } from '../../model/forecast.ts';
import { formatSize } from '../../model/size.ts';
import { language } from '../../model/time.ts';
import { messageOf } from '../room/open-room.ts';
import { maxFileBytes } from '../server.ts';
import { call, callOnce } from '../session.ts';
import { t } from '../words.ts';

const DAY_S = 86_400;
/** With fewer days of measurements, the forecast warns that it is unreliable. */
const MIN_DAYS = 7;

const FIELDS = [
  { name: 'years', word: 'storage-years', min: 1, max: 100, step: 1 },
  { name: 'price', word: 'storage-price', min: 0, max: 1000, step: 'any' },
  { name: 'indexes', word: 'storage-indexes', min: 0, max: 1000, step: 1 },
  { name: 'backups', word: 'storage-backups', min: 0, max: 10_000, step: 1 },
  { name: 'stores', word: 'storage-stores', min: 1, max: 100, step: 1 },
] as const;
const DEFAULT_PLAN: Plan = { years: 3, price: 0.08, indexes: 1, backups: 31, stores: 2 };

interface Measured {
  shards: ShardMeasuresJson[];
  files?: MeasureFilesResponseJson;
  /** Why the file store could not be measured. */
  withoutFiles?: string;
}

async function measure(): Promise<Measured> {
  const { shards = [] } = await call<MeasureClusterResponseJson>('ClusterService/MeasureCluster', {});
  if (!maxFileBytes.peek()) return { shards };
  try {
    const recentSeconds = String(measuredSeconds(shards));
    return {
      shards,
      files: await callOnce<MeasureFilesResponseJson>('ClusterService/MeasureFiles', { recentSeconds }),
    };
  } catch (error) {
    return { shards, withoutFiles: messageOf(error) };
  }
}

/** Measures only on request, because the server must count rooms and list files. */
export function Storage(): VNode {
  const [measured, setMeasured] = useState<Measured>();
  const [isBusy, setBusy] = useState(false);
  const [fault, setFault] = useState('');
  const start = async (): Promise<void> => {
    setBusy(true);
    setFault('');
    await measure().then(setMeasured, error => setFault(messageOf(error)));
    setBusy(false);
  };
  return (
    <section class="storage">
      <h2>{t('storage')}</h2>
      {measured ? (
        <Forecast measured={measured} />
      ) : (
        <p>
          <button type="button" class="button" disabled={isBusy} onClick={() => void start()}>
            {t('storage-measure')}
          </button>
        </p>
      )}
      {fault && (
        <p class="fault" role="alert">
          {fault}
        </p>
      )}
    </section>
  );
}

function Forecast({ measured: { shards, files, withoutFiles } }: { measured: Measured }): VNode {
  const [plan, setPlan] = useState(DEFAULT_PLAN);
  const money = new Intl.NumberFormat(language(), { minimumFractionDigits: 2, maximumFractionDigits: 2 });
  const days = Math.floor(measuredSeconds(shards) / DAY_S);
  return (
    <>
      <div class="fields in-a-row">
        {FIELDS.filter(({ name }) => name !== 'stores' || hasArchive(shards)).map(({ name, word, ...bounds }) => (
          <label key={name}>
            {t(word)}
            <input
              type="number"
              {...bounds}
              required
              defaultValue={String(DEFAULT_PLAN[name])}
              onInput={({ currentTarget: field }) => {
                if (field.validity.valid) setPlan({ ...plan, [name]: field.valueAsNumber });
              }}
            />
          </label>
        ))}
      </div>
      <div class="amounts" tabIndex={0}>
        <table>
          <thead>
            <tr>
              {['stored', 'now', 'year', 'after', 'cost'].map(column => (
                <th key={column} scope="col">
                  {t('storage-column', { column, years: plan.years })}
                </th>
              ))}
            </tr>
          </thead>
          <tbody>
            {forecast(shards, files, plan).map(({ name, bytes, yearBytes, bytesAfter, cost }) => (
              <tr key={name} class={name === 'all' ? 'sum' : undefined}>
                <th scope="row">{t('storage-part', { name })}</th>
                <td>{formatSize(bytes)}</td>
                <td>{formatSize(yearBytes)}</td>
                <td>{formatSize(bytesAfter)}</td>
                <td>{money.format(cost)}</td>
              </tr>
            ))}
          </tbody>
        </table>
      </div>
      {withoutFiles && <p class="warning">{t('storage-without-files', { why: withoutFiles })}</p>}
      <p class="quiet">
        {t('storage-text', { days })} {days < MIN_DAYS && t('storage-young')}
      </p>
    </>
  );
}
