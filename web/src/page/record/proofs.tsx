// Verifies the audit log in the browser: checks the signatures, and stores each shard's checkpoint for the next check.
import { CircleAlert, CircleCheck } from 'lucide';
import type { VNode } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import type { GetCheckpointsResponseJson } from '../../gen/hansard/v1/cluster_pb.ts';
import { type CheckResult, check, type History, knownSizes, missingLogs } from '../../model/proof.ts';
import { dateOf, numberOf } from '../../model/time.ts';
import { messageOf } from '../room/open-room.ts';
import { call } from '../session.ts';
import { Icon } from '../ui/icon.tsx';
import { Empty, Loading } from '../ui/states.tsx';
import { t } from '../words.ts';
import { Head } from './head.tsx';
import { zonedMoment, zonedTime } from './zoned.ts';

/**
 * The stored checkpoints are kept across sign-outs: they hold no message content, and an older checkpoint proves more.
 */
const STORAGE_KEY = 'hansard.checkpoints';
/**
 * Verification is retried, because a router may lag briefly, and a shard's new leader must first collect signatures.
 */
const TRIES = 10;
const RETRY_MS = 1000;
const TRANSIENT_FAULTS = new Set(['unsigned', 'older', 'silent']);
/** The shard id of `meta`, whose audit log covers users, permissions and nodes. */
const META = '0'.repeat(32);

interface Part extends CheckResult {
  /** The time of the checkpoint. It is old if the shard has had no entries since. */
  made: number;
}

interface Found {
  parts: Part[];
  at: number;
}

function loadHistory(): History {
  try {
    return JSON.parse(localStorage.getItem(STORAGE_KEY) ?? '') as History;
  } catch {
    return { seen: {}, keys: [] };
  }
}

async function verify(): Promise<Found> {
  for (let triesLeft = TRIES; ; triesLeft--) {
    const history = loadHistory();
    const body = { known: knownSizes(history) };
    const { checkpoints = [] } = await call<GetCheckpointsResponseJson>('ClusterService/GetCheckpoints', body);
    const at = Date.now();
    const parts: Part[] = [];
    for (const { note = '', voters = [], consistency = [], made = '' } of checkpoints) {
      parts.push({ ...(await check(history, { note, voters, consistency }, at)), made: Date.parse(made) || 0 });
    }
    parts.push(...missingLogs(history, parts).map(part => ({ ...part, made: 0 })));
    if (triesLeft > 1 && parts.some(({ fault = '' }) => TRANSIENT_FAULTS.has(fault))) {
      await new Promise(resolve => setTimeout(resolve, RETRY_MS));
      continue;
    }
    localStorage.setItem(STORAGE_KEY, JSON.stringify(history));
    return { parts: parts.sort((a, b) => shardOf(a).localeCompare(shardOf(b))), at };
  }
}

const shardOf = ({ log }: CheckResult): string => log.split('/')[2] ?? '';

export function Proofs(): VNode {
  const [found, setFound] = useState<Found>();
  const [fault, setFault] = useState('');
  const read = (): void => {
    setFound(undefined);
    verify().then(setFound, error => setFault(error instanceof DOMException ? t('proof-cannot') : messageOf(error)));
  };
  useEffect(() => {
    // Browsers provide Web Crypto only in secure contexts.
    if (isSecureContext) read();
    else setFault(t('proof-cannot'));
  }, []);
  if (fault) return <Empty title={t('proof-unchecked')} text={fault} />;
  if (!found) return <Loading />;
  const reset = (): void => {
    localStorage.removeItem(STORAGE_KEY);
    read();
  };
  return (
    <>
      <Head text={t('proof-text')}>
        <button type="button" class="button" onClick={read}>
          {t('proof-again')}
        </button>
      </Head>
      <Verdict found={found} reset={reset} />
      <Parts parts={found.parts} />
      <p class="quiet">
        {t('proof-others')} <code>hansard audit verify</code>
      </p>
    </>
  );
}

function Verdict({ found: { parts, at }, reset }: { found: Found; reset: () => void }): VNode {
  const faulty = parts.filter(({ fault }) => fault);
  const entries = numberOf(parts.reduce((sum, part) => sum + part.entries, 0));
  const since = Math.min(...parts.map(part => part.since));
  const isBad = faulty.length > 0 || !parts.length;
  return (
    <section class={isBad ? 'health bad' : 'health'} role="status">
      <Icon of={isBad ? CircleAlert : CircleCheck} size={24} />
      <div>
        <h2>{t(isBad ? 'proof-bad' : 'proof-good')}</h2>
        {isBad ? (
          <ul>
            {faulty.map(part => (
              <li key={part.log}>
                {t('proof-fault', {
                  fault: part.fault ?? '',
                  part: nameOfPart(part, parts),
                  signed: part.signed,
                  voters: part.voters,
                })}
              </li>
            ))}
            {!parts.length && <li>{t('proof-none')}</li>}
          </ul>
        ) : (
          <p>
            {t('proof-entries', { entries, time: zonedTime(at) })}{' '}
            {since < at ? t('proof-since', { day: dateOf(since) }) : t('proof-first')}
          </p>
        )}
        {faulty.some(({ fault }) => fault === 'other') && (
          <button type="button" class="button" onClick={reset}>
            {t('proof-anew')}
          </button>
        )}
      </div>
    </section>
  );
}

function nameOfPart(part: CheckResult, parts: readonly CheckResult[]): string {
  const shard = shardOf(part);
  if (shard === META) return t('proof-meta');
  const rooms = parts.filter(other => shardOf(other) !== META);
  return t('proof-part', { number: rooms.indexOf(part) + 1 });
}

function Parts({ parts }: { parts: Part[] }): VNode {
  return (
    <div class="table">
      <table class="parts">
        <thead>
          <tr>
            <th scope="col">{t('proof-column')}</th>
            <th scope="col" class="right">
              {t('proof-size')}
            </th>
            <th scope="col">{t('proof-signed')}</th>
            <th scope="col">{t('proof-made')}</th>
          </tr>
        </thead>
        <tbody>
          {parts.map(part => (
            <tr key={part.log} class={part.fault ? 'wrong' : undefined}>
              <th scope="row">{nameOfPart(part, parts)}</th>
              <td class="right">{numberOf(part.entries)}</td>
              <td>{t('proof-signers', { signed: part.signed, voters: part.voters })}</td>
              <td>{part.made > 0 && zonedMoment(part.made)}</td>
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  );
}
