// Lists the requests that await a second person's approval. Every user can see them.
import { Scale } from 'lucide';
import type { VNode } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import type { ActJson, DeedJson } from '../../gen/hansard/v1/account_pb.ts';
import type { GetClusterStatusResponseJson } from '../../gen/hansard/v1/cluster_pb.ts';
import { lastContact } from '../../model/offices.ts';
import { dayAndTimeOf } from '../../model/time.ts';
import { acts, readActs } from '../acts.ts';
import { placeOf as officeName } from '../offices/place.ts';
import { tell } from '../room/actions.ts';
import { hasRecord, isOfficer, isOperator } from '../server.ts';
import { callOnce, me, personOf, request } from '../session.ts';
import { Icon } from '../ui/icon.tsx';
import { nameOf } from '../ui/name.ts';
import { t } from '../words.ts';

const HOUR_S = 3_600;
const DAY_S = 86_400;

/** If `only` is set, shows only requests of that kind. */
export function Acts({ only }: { only?: keyof DeedJson }): VNode | null {
  const shown = acts.value.filter(({ what }) => !only || what?.[only]);
  if (!shown.length) return null;
  return (
    <ul class="acts">
      {shown.map(act => (
        <ActLine key={act.id} act={act} />
      ))}
    </ul>
  );
}

/** Describes the change that an approval request asks for. */
function textOf({ what = {}, askedBy = '', setOffice, rescue }: ActJson): string {
  const name = (id = ''): string => nameOf(personOf(id).value);
  const who = name(askedBy);
  const { setOperator, setOfficer, giveScope, liftHold, keepLess, putUpBook, resetPassword, endTokens } = what;
  if (setOperator) {
    return t('act-set-operator', {
      who,
      whom: name(setOperator.person),
      operator: setOperator.operator ? 'yes' : 'no',
    });
  }
  if (setOfficer) {
    return t('act-set-officer', { who, whom: name(setOfficer.person), officer: setOfficer.officer ? 'yes' : 'no' });
  }
  if (putUpBook) return t('act-put-up-book', { who, version: putUpBook.version ?? '' });
  if (resetPassword) return t('act-reset-password', { who, whom: name(resetPassword) });
  if (endTokens) return t('act-end-tokens', { who, whom: name(endTokens) });
  if (what.lockOut) return t('act-lock-out', { who, whom: name(what.lockOut) });
  if (what.changeSignIns) return t('act-change-sign-ins', { who });
  if (giveScope) return t('act-give-scope', { who });
  if (liftHold) return t('act-lift-hold', { who });
  if (keepLess) return t('act-keep-less', { who, days: Math.round(Number.parseFloat(keepLess.keep ?? '0') / DAY_S) });
  if (what.keepAtLeast) return t('act-keep-at-least', { who });
  if (what.eraseEarly) return t('act-erase-early', { who });
  if (what.believeTime) return t('act-believe-time', { who });
  if (rescue) return t('act-rescue', { who, site: rescue.office ?? '', gone: rescue.gone ? 'yes' : 'no' });
  if (setOffice) {
    const hours = (span = '0s'): number => Number.parseFloat(span) / HOUR_S;
    return t('act-set-office', {
      who,
      site: setOffice.site ?? '',
      shards: setOffice.shards ?? 0,
      voters: setOffice.form === 'HOME_FORM_INSIDE' ? 3 : 2,
      alone: hours(setOffice.alone),
      signIn: hours(setOffice.signIn),
      beyond: setOffice.ackAtHome ? 'no' : 'yes',
      copies: setOffice.noCopies ? 'no' : 'yes',
    });
  }
  return t('act-other', { who });
}

/** Returns the path of the page with the request's details, or an empty string if the user may not open it. */
function placeOf(what: DeedJson = {}): string {
  if (what.putUpBook) return isOperator.value ? `/rules?version=${what.putUpBook.version}` : '';
  if (!hasRecord.value) return '';
  if (what.giveScope) return '/record/cases';
  return what.liftHold ? '/record/holds' : '';
}

/** States what a failover may lose. The warning does not wait for the time of the last contact. */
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

function ActLine({ act }: { act: ActJson }): VNode {
  const { id, what, askedBy = '', aloneAt } = act;
  const place = placeOf(what);
  const isOwn = askedBy === me.value;
  const answer = (method: string): void => void request(`AccountService/${method}`, { id }).then(readActs, tell);
  return (
    <li>
      <Icon of={Scale} size={20} />
      <div>
        <p>
          {textOf(act)} {place && <a href={place}>{t('act-look')}</a>}
        </p>
        {act.rescue && <FailoverLoss site={act.rescue.office ?? ''} />}
        {act.strict !== undefined && <p>{t(act.strict ? 'strict-on' : 'strict-off')}</p>}
        <small>{aloneAt ? t('act-alone', { time: dayAndTimeOf(Date.parse(aloneAt)) }) : t('act-waits')}</small>
      </div>
      {(isOperator.value || isOfficer.value) && (
        <div class="buttons">
          {!isOwn && (
            <button type="button" class="button primary" onClick={() => answer('ConfirmAct')}>
              {t('act-yes')}
            </button>
          )}
          <button type="button" class="button" onClick={() => answer('RefuseAct')}>
            {t(isOwn ? 'act-take-back' : 'act-no')}
          </button>
        </div>
      )}
    </li>
  );
}
