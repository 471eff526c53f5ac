// Lists the requests that await a second person's approval. Every user can see them.
import { Scale } from 'lucide';
import type { VNode } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import type { ActJson, DeedJson } from '../../gen/hansard/v1/account_pb.ts';
import type { GetClusterStatusResponseJson } from '../../gen/hansard/v1/cluster_pb.ts';
import { lastContact } from '../../model/offices.ts';
import { dayAndTimeOf } from '../../model/time.ts';
import { approvalRequests, loadApprovalRequests } from '../approvals.ts';
import { officeName } from '../offices/place.ts';
import { showError } from '../room/actions.ts';
import { hasRecord, isOfficer, isOperator } from '../server.ts';
import { callOnce, me, personOf, request } from '../session.ts';
import { Icon } from '../ui/icon.tsx';
import { nameOf } from '../ui/name.ts';
import { t } from '../words.ts';
import { ImportManifest, Withdrawal } from './import-manifest.tsx';

const HOUR_S = 3_600;
const DAY_S = 86_400;

export function ApprovalRequests({ only }: { only?: keyof DeedJson }): VNode | null {
  const shown = approvalRequests.value.filter(({ what }) => !only || what?.[only]);
  if (!shown.length) return null;
  return (
    <ul class="acts">
      {shown.map(approval => (
        <ApprovalLine key={approval.id} approval={approval} />
      ))}
    </ul>
  );
}

/** Describes the change that an approval request asks for. */
function textOf(act: ActJson): string {
  const { what = {}, askedBy = '', setOffice, setShard, removeOffice, lostShard, rescue, importManifest } = act;
  const name = (id = ''): string => nameOf(personOf(id).value);
  const requester = name(askedBy);
  const { setOperator, setOfficer, giveScope, liftHold, keepLess, putUpBook, resetPassword, endTokens } = what;
  if (setOperator) {
    return t('act-set-operator', {
      who: requester,
      whom: name(setOperator.person),
      operator: setOperator.operator ? 'yes' : 'no',
    });
  }
  if (setOfficer) {
    return t('act-set-officer', {
      who: requester,
      whom: name(setOfficer.person),
      officer: setOfficer.officer ? 'yes' : 'no',
    });
  }
  if (putUpBook) return t('act-put-up-book', { who: requester, version: putUpBook.version ?? '' });
  if (resetPassword) return t('act-reset-password', { who: requester, whom: name(resetPassword) });
  if (endTokens) return t('act-end-tokens', { who: requester, whom: name(endTokens) });
  if (what.lockOut) return t('act-lock-out', { who: requester, whom: name(what.lockOut) });
  if (what.changeSignIns) return t('act-change-sign-ins', { who: requester });
  if (giveScope) return t('act-give-scope', { who: requester });
  if (liftHold) return t('act-lift-hold', { who: requester });
  if (keepLess)
    return t('act-keep-less', { who: requester, days: Math.round(Number.parseFloat(keepLess.keep ?? '0') / DAY_S) });
  if (what.keepAtLeast) return t('act-keep-at-least', { who: requester });
  if (what.eraseEarly) return t('act-erase-early', { who: requester });
  if (what.believeTime) return t('act-believe-time', { who: requester });
  if (act.withdrawImport) return t('act-withdraw-import', { who: requester, number: act.withdrawImport });
  if (importManifest) return t('act-import', { who: requester, source: importManifest.source ?? '' });
  if (rescue) return t('act-rescue', { who: requester, site: rescue.office ?? '', gone: rescue.gone ? 'yes' : 'no' });
  if (lostShard) {
    const { shard = '', unconfine } = lostShard;
    return t('act-shard-lost', { who: requester, shard, unconfine: unconfine ? 'yes' : 'no' });
  }
  if (removeOffice) return t('act-remove-office', { who: requester, site: removeOffice });
  if (setShard) {
    const { shard = '', home, addSite, removeSite, spread, unconfine } = setShard;
    if (home) return t('act-shard-home', { who: requester, shard, site: home });
    if (addSite) return t('act-shard-add-site', { who: requester, shard, site: addSite });
    if (removeSite) return t('act-shard-remove-site', { who: requester, shard, site: removeSite });
    if (spread) return t('act-shard-spread', { who: requester, shard });
    if (unconfine) return t('act-shard-unconfine', { who: requester, shard });
  }
  if (setOffice) {
    const hours = (span = '0s'): number => Number.parseFloat(span) / HOUR_S;
    return t('act-set-office', {
      who: requester,
      site: setOffice.site ?? '',
      shards: setOffice.shards ?? 0,
      voters: setOffice.form === 'HOME_FORM_INSIDE' ? 3 : 2,
      alone: hours(setOffice.alone),
      signIn: hours(setOffice.signIn),
      beyond: setOffice.ackAtHome ? 'no' : 'yes',
      copies: setOffice.noCopies ? 'no' : 'yes',
    });
  }
  return t('act-other', { who: requester });
}

/** Returns the path of the page with the request's details, or an empty string if the user may not open it. */
function detailsPath(what: DeedJson = {}): string {
  if (what.putUpBook) return isOperator.value ? `/rules?version=${what.putUpBook.version}` : '';
  if (!hasRecord.value) return '';
  if (what.giveScope) return '/record/cases';
  return what.liftHold ? '/record/holds' : '';
}

/**
 * Warns of what a forced failover may lose. The warning appears even before the office's last contact time has loaded.
 */
function FailoverLoss({ site }: { site: string }): VNode {
  const [since, setSince] = useState(0);
  useEffect(() => {
    callOnce<GetClusterStatusResponseJson>('ClusterService/GetClusterStatus', {}).then(
      ({ nodes = [] }) => setSince(lastContact(nodes, site)),
      () => undefined,
    );
  }, [site]);
  return (
    <p>
      <strong>
        {t('failover-loss', { office: officeName(site), since: since ? dayAndTimeOf(since) : 'unknown' })}
      </strong>
    </p>
  );
}

function ApprovalLine({ approval }: { approval: ActJson }): VNode {
  const { id, what, askedBy = '', aloneAt } = approval;
  const path = detailsPath(what);
  const isOwn = askedBy === me.value;
  const decide = (method: string): void =>
    void request(`AccountService/${method}`, { id }).then(loadApprovalRequests, showError);
  return (
    <li>
      <Icon of={Scale} size={20} />
      <div>
        <p>
          {textOf(approval)} {path && <a href={path}>{t('act-look')}</a>}
        </p>
        {approval.rescue && <FailoverLoss site={approval.rescue.office ?? ''} />}
        {approval.importManifest && <ImportManifest manifest={approval.importManifest} />}
        {approval.withdrawImport && <Withdrawal number={approval.withdrawImport} />}
        {approval.strict !== undefined && <p>{t(approval.strict ? 'strict-on' : 'strict-off')}</p>}
        <small>{aloneAt ? t('act-alone', { time: dayAndTimeOf(Date.parse(aloneAt)) }) : t('act-waits')}</small>
      </div>
      {(isOperator.value || isOfficer.value) && (
        <div class="buttons">
          {!isOwn && (
            <button type="button" class="button primary" onClick={() => decide('ConfirmAct')}>
              {t('act-yes')}
            </button>
          )}
          <button type="button" class="button" onClick={() => decide('RefuseAct')}>
            {t(isOwn ? 'act-take-back' : 'act-no')}
          </button>
        </div>
      )}
    </li>
  );
}
