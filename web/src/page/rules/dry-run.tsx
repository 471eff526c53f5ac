// A policy dry run: shows which recent messages a policy would have blocked. Rule matches reveal message content, so it
// is an audited access that needs a case.
import type { VNode } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import type { AuditScopeJson } from '../../gen/hansard/v1/audit_pb.ts';
import type { RehearsedRoomJson, RehearsePolicyResponseJson } from '../../gen/hansard/v1/policy_pb.ts';
import { clusterNow } from '../../shared/clock.ts';
import { MAX_NAMES, namesOf } from '../operate/names.ts';
import { readAll } from '../record/pages.ts';
import { showError } from '../room/actions.ts';
import { messageOf } from '../room/open-room.ts';
import { call, me } from '../session.ts';
import { Loading } from '../ui/states.tsx';
import { t } from '../words.ts';

/** The number of rooms shown at first, and that each "Show more" adds. The most affected rooms come first. */
const PAGE = 50;

interface DryRunResult {
  rooms: RehearsedRoomJson[];
  /** Keyed by the name of the content rule. */
  rules: Map<string, { answer: string; messages: number }>;
  messages: number;
  isPartial: boolean;
}

const weightOf = ({ stopped = '0', unread = '0' }: RehearsedRoomJson): number => Number(stopped) + Number(unread);

async function dryRun(body: object): Promise<DryRunResult> {
  const found: DryRunResult = { rooms: [], rules: new Map(), messages: 0, isPartial: false };
  let pageToken = '';
  do {
    const page: RehearsePolicyResponseJson = await call('PolicyService/RehearsePolicy', { ...body, pageToken });
    found.rooms.push(...(page.rooms ?? []));
    for (const { name = '', answer = '', messages = '0' } of page.rules ?? []) {
      found.rules.set(name, { answer, messages: (found.rules.get(name)?.messages ?? 0) + Number(messages) });
    }
    found.messages += Number(page.messages ?? 0);
    found.isPartial ||= Boolean(page.isPartial);
    pageToken = page.nextPageToken ?? '';
  } while (pageToken);
  found.rooms.sort((a, b) => weightOf(b) - weightOf(a));
  return found;
}

/** Returns the cases in which the user has a scope to read messages. */
async function readCases(): Promise<string[]> {
  const scopes = await readAll<AuditScopeJson>('ListScopes', 'scopes');
  const reads = ({ auditor, state, ends = '', reviewsAlone, figuresAlone }: AuditScopeJson): boolean =>
    auditor === me.peek() &&
    state === 'SCOPE_STATE_GIVEN' &&
    Date.parse(ends) > clusterNow() &&
    !(reviewsAlone || figuresAlone);
  return [...new Set(scopes.filter(reads).map(scope => scope.case ?? ''))];
}

export function DryRun({ text }: { text: string }): VNode {
  const [cases, setCases] = useState<string[]>();
  const [found, setFound] = useState<DryRunResult>();
  const [isBusy, setBusy] = useState(false);
  const [fault, setFault] = useState('');
  useEffect(() => void readCases().then(setCases, showError), []);
  const submit = async (event: SubmitEvent): Promise<void> => {
    event.preventDefault();
    const form = new FormData(event.currentTarget as HTMLFormElement);
    const look = { case: form.get('case'), reason: String(form.get('reason')).trim() };
    setBusy(true);
    setFault('');
    await dryRun({ text, look, days: Number(form.get('days')) }).then(setFound, error => setFault(messageOf(error)));
    setBusy(false);
  };
  if (!cases) return <Loading />;
  return (
    <section class="rehearsal">
      <h2>{t('rehearsal')}</h2>
      <p class="quiet">
        {t('rehearsal-text')} {!cases.length && <a href="/record/cases">{t('rehearsal-no-case')}</a>}
      </p>
      {cases.length > 0 && (
        <form class="fields in-a-row" onSubmit={event => void submit(event)}>
          <label>
            {t('rehearsal-case')}
            <select name="case">
              {cases.map(number => (
                <option key={number}>{number}</option>
              ))}
            </select>
          </label>
          <label>
            {t('rehearsal-reason')}
            <input name="reason" required maxlength={512} autocomplete="off" />
          </label>
          <label>
            {t('rehearsal-days')}
            <input name="days" type="number" required min={1} max={366} defaultValue="30" />
          </label>
          <button type="submit" class="button" disabled={isBusy}>
            {t('rehearse')}
          </button>
        </form>
      )}
      {fault && (
        <p class="fault" role="alert">
          {fault}
        </p>
      )}
      <div aria-live="polite">{isBusy ? <Loading /> : found && <Result found={found} />}</div>
    </section>
  );
}

function Result({ found: { rooms, rules, messages, isPartial } }: { found: DryRunResult }): VNode {
  const [limit, setLimit] = useState(PAGE);
  const stopped = rooms.reduce((sum, room) => sum + Number(room.stopped ?? 0), 0);
  return (
    <>
      <p>
        {t('rehearsal-sum', { messages, stopped })} {isPartial && t('rehearsal-partial')}
      </p>
      <ul class="lines">
        {[...rules].map(([name, rule]) => (
          <li key={name}>
            <div>
              <strong>{name}</strong>
              <small>{t('rehearsal-rule', rule)}</small>
            </div>
          </li>
        ))}
        {rooms.slice(0, limit).map(({ room = {}, stopped = '0', unread = '0' }) => (
          <li key={room.room}>
            <div>
              <strong>{room.name || t('direct-talk')}</strong>
              <small>
                {t('rehearsal-room', {
                  names: namesOf(room.leaving),
                  more: Math.max(0, (room.leaving?.length ?? 0) - MAX_NAMES),
                  stopped: Number(stopped),
                  unread: Number(unread),
                })}
              </small>
            </div>
          </li>
        ))}
      </ul>
      {rooms.length > limit && (
        <button type="button" class="button" onClick={() => setLimit(limit + PAGE)}>
          {t('more-found')}
        </button>
      )}
    </>
  );
}
