// The policy page for operators: who may message whom, each version with its changes and effects, and new proposals.
import type { VNode } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import type { GetPolicyResponseJson, ProposePolicyResponseJson } from '../../gen/hansard/v1/policy_pb.ts';
import { dateOf } from '../../model/time.ts';
import { approvalRequests, loadApprovalRequests } from '../approvals.ts';
import { ApprovalRequests } from '../operate/approvals.tsx';
import { OverallState } from '../operate/health.tsx';
import { messageOf } from '../room/open-room.ts';
import { navigate, queryParams } from '../route.ts';
import { isOperator } from '../server.ts';
import { call, request } from '../session.ts';
import { Page } from '../ui/page.tsx';
import { Empty, Loading } from '../ui/states.tsx';
import { showToast } from '../ui/toast.tsx';
import { t } from '../words.ts';
import { Changes } from './changes.tsx';
import { DryRun } from './dry-run.tsx';
import { HookTargets } from './hook-targets.tsx';
import { Splits } from './splits.tsx';
import { Table } from './table.tsx';

/** A template for the first policy. It is commented out, so that it has no effect until edited. */
const EXAMPLE = `# [segments.support]
# groups = ["Support"]

# [[contacts]]
# name = "External contacts need approval"
# between = ["outside"]
# and = ["everybody"]
# note = "Send a contact request first."

# [[open]]
# name = "Support can message customers"
# between = ["support"]
# and = ["outside"]

# [guests]
# invited_by = ["support"]
# url = "https://partners.example.com"
`;

/** Unsaved policy texts, keyed by the version that each is based on. */
const drafts = new Map<number, string>();

interface PolicyVersion {
  version: string;
  /** The policy in the server's own layout, which the tables are read from. */
  text: string;
  /** The file as it was proposed, with its comments. It equals `text` if the server did not keep the file. */
  source: string;
  since: string | undefined;
}

async function loadPolicy(version: number): Promise<PolicyVersion> {
  const found = await call<GetPolicyResponseJson>('PolicyService/GetPolicy', { version: String(version) });
  const { text = '', source, since } = found;
  return { version: found.version ?? '0', text, source: source || text, since };
}

export function Rules(): VNode {
  const [active, setActive] = useState<PolicyVersion>();
  const [fault, setFault] = useState('');
  // Reload when the approval requests change, because an approval may activate another policy.
  useEffect(() => {
    loadPolicy(0).then(setActive, error => setFault(messageOf(error)));
  }, [approvalRequests.value]);
  const newest = active ? (versionsOf(active)[0] ?? 0) : 0;
  const requested = Number(queryParams().get('version') ?? active?.version) || newest;
  return (
    <Page title={t('rules')}>
      {isOperator.value && <OverallState isBrief />}
      <ApprovalRequests only="putUpBook" />
      {fault ? (
        <Empty title={t('cannot-show')} text={fault} />
      ) : active ? (
        <Version key={requested} version={requested} active={active} />
      ) : (
        <Loading />
      )}
    </Page>
  );
}

/** Returns all versions that were ever proposed, newest first. */
function versionsOf(active: PolicyVersion): number[] {
  const proposed = approvalRequests.value.map(({ what }) => Number(what?.putUpBook?.version ?? 0));
  const newest = Math.max(Number(active.version), ...proposed, Number(queryParams().get('version') ?? 0));
  return Array.from({ length: newest }, (_, at) => newest - at);
}

/** Holds the text being edited. It survives a visit to another page, such as the cases. */
function useDraft(version: number): [string | undefined, (text: string | undefined) => void] {
  const [draft, setDraft] = useState(drafts.get(version));
  const change = (text: string | undefined): void => {
    if (text === undefined) drafts.delete(version);
    else drafts.set(version, text);
    setDraft(text);
  };
  return [draft, change];
}

function Version({ version, active }: { version: number; active: PolicyVersion }): VNode {
  const isActive = version === Number(active.version);
  const [other, setOther] = useState<PolicyVersion>();
  const policy = isActive ? active : other;
  const [draft, setDraft] = useDraft(version);
  const [showsDryRun, setShowsDryRun] = useState(false);
  const [fault, setFault] = useState('');
  const [checked, setChecked] = useState<string>();
  const [isBusy, setBusy] = useState(false);
  useEffect(() => {
    if (!isActive) loadPolicy(version).then(setOther, error => setFault(messageOf(error)));
  }, [version, isActive]);
  if (!policy) return fault ? <Empty title={t('cannot-show')} text={fault} /> : <Loading />;

  const text = draft ?? policy.source;
  const propose = async (): Promise<void> => {
    setBusy(true);
    setFault('');
    try {
      const { act } = await request<ProposePolicyResponseJson>('PolicyService/ProposePolicy', { text });
      showToast(t('act-asked'));
      setDraft(undefined);
      loadApprovalRequests();
      navigate(`/rules?version=${act?.what?.putUpBook?.version ?? ''}`);
    } catch (error) {
      setFault(messageOf(error));
    }
    setBusy(false);
  };
  const versions = versionsOf(active);
  return (
    <>
      <div class="beside spread">
        <p class="quiet">{t('rules-text')}</p>
        {versions.length > 0 && (
          <select
            class="narrow"
            aria-label={t('rules-version')}
            onChange={event => navigate(`/rules?version=${event.currentTarget.value}`)}
          >
            {versions.map(number => (
              <option key={number} value={number} selected={number === version}>
                {t('rules-number', { version: number, force: number === Number(active.version) ? 'yes' : 'no' })}
              </option>
            ))}
          </select>
        )}
      </div>
      {version > 0 && (
        <p>{policy.since ? t('rules-since', { day: dateOf(Date.parse(policy.since)) }) : t('rules-never')}</p>
      )}
      {draft === undefined && policy.text && <Table key={policy.version} text={policy.text} />}
      {draft === undefined && <HookTargets text={policy.text} />}
      {draft === undefined ? (
        policy.source && (
          <details class="whole-book" open={!isActive}>
            <summary>{t('rules-as-text')}</summary>
            <Changes before={isActive || !active.source ? policy.source : active.source} after={policy.source} />
          </details>
        )
      ) : (
        <textarea
          class="book"
          spellcheck={false}
          aria-label={t('rules-book')}
          value={draft}
          onInput={event => {
            setDraft(event.currentTarget.value);
            setChecked(undefined);
            setShowsDryRun(false);
          }}
        />
      )}
      {fault && (
        <p class="fault" role="alert">
          {fault}
        </p>
      )}
      <div class="beside wraps">
        {draft === undefined ? (
          <button type="button" class="button primary" onClick={() => setDraft(policy.source || EXAMPLE)}>
            {t(version ? 'rules-edit' : 'rules-write')}
          </button>
        ) : (
          <>
            <button
              type="button"
              class="button primary"
              disabled={isBusy || !text.trim()}
              onClick={() => void propose()}
            >
              {t('rules-propose')}
            </button>
            <button type="button" class="button" onClick={() => setDraft(undefined)}>
              {t('discard')}
            </button>
          </>
        )}
        {text.trim() && (
          <button type="button" class="button" onClick={() => setChecked(text)}>
            {t('rules-check')}
          </button>
        )}
        {text.trim() && (
          <button type="button" class="button" onClick={() => setShowsDryRun(true)}>
            {t('rules-rehearse')}
          </button>
        )}
        {isActive && version > 0 && draft === undefined && (
          <button type="button" class="button" onClick={() => setChecked('')}>
            {t('rules-check-ended')}
          </button>
        )}
      </div>
      {checked !== undefined && <Splits key={checked} text={checked} />}
      {showsDryRun && <DryRun text={text} />}
    </>
  );
}
