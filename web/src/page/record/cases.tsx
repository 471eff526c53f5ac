// Lists cases and their auditors' scopes.
import type { VNode } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import type { AuditScopeJson, CaseJson } from '../../gen/hansard/v1/audit_pb.ts';
import { dateOf } from '../../model/time.ts';
import { clusterNow } from '../../shared/clock.ts';
import { showError } from '../room/actions.ts';
import { isOfficer } from '../server.ts';
import { personOf, request } from '../session.ts';
import { Avatar, PersonName } from '../ui/avatar.tsx';
import { nameOf } from '../ui/name.ts';
import { MenuItem, Popup } from '../ui/popup.tsx';
import { Empty, Loading } from '../ui/states.tsx';
import { t } from '../words.ts';
import { ExtentText } from './extent.tsx';
import { Head } from './head.tsx';
import { NewCase } from './new-case.tsx';
import { NewScope } from './new-scope.tsx';
import { prefetchPeople, readAll } from './pages.ts';

interface Found {
  cases: CaseJson[];
  scopes: Map<string, AuditScopeJson[]>;
}

export function Cases(): VNode {
  const [found, setFound] = useState<Found>();
  const read = async (): Promise<void> => {
    const [cases, scopes] = await Promise.all([
      readAll<CaseJson>('ListCases', 'cases'),
      readAll<AuditScopeJson>('ListScopes', 'scopes'),
    ]);
    prefetchPeople(scopes.map(({ auditor }) => auditor));
    setFound({ cases, scopes: Map.groupBy(scopes, ({ case: number = '' }) => number) });
  };
  const reload = (): void => void read().catch(showError);
  useEffect(reload, []);
  if (!found) return <Loading />;
  return (
    <>
      {isOfficer.value && (
        <Head text={t('cases-text')}>
          <NewCase onDone={reload} />
        </Head>
      )}
      {found.cases.map(auditCase => (
        <Case
          key={auditCase.number}
          auditCase={auditCase}
          scopes={found.scopes.get(auditCase.number ?? '') ?? []}
          onDone={reload}
        />
      ))}
      {!found.cases.length && <Empty title={t('no-cases')} text={isOfficer.value ? '' : t('no-case-text')} />}
    </>
  );
}

function Case({
  auditCase,
  scopes,
  onDone,
}: {
  auditCase: CaseJson;
  scopes: AuditScopeJson[];
  onDone: () => void;
}): VNode {
  const { number = '', title = '', opened = '', closed } = auditCase;
  const save = (change: object): void =>
    void request('AuditService/SaveCase', { number, title, closed: Boolean(closed), ...change }).then(
      onDone,
      showError,
    );
  return (
    <section class={closed ? 'case closed' : 'case'}>
      <header class="section-head">
        <h2>
          {number} <span>{title}</span>
          {closed && <span class="tag">{t('case-closed')}</span>}
        </h2>
        {isOfficer.value && (
          <div class="beside">
            {!closed && <NewScope number={number} onDone={onDone} />}
            <Popup label={t('change-case', { number })} button="⋯">
              {close => (
                <MenuItem
                  onClick={() => {
                    close();
                    save({ closed: !closed });
                  }}
                >
                  {t(closed ? 'reopen-case' : 'close-case')}
                </MenuItem>
              )}
            </Popup>
          </div>
        )}
      </header>
      <small>
        {t('case-opened', { day: dateOf(Date.parse(opened)), who: nameOf(personOf(auditCase.openedBy ?? '').value) })}
      </small>
      <ul class="lines">
        {scopes.map(scope => (
          <Scope key={scope.id} scope={scope} onDone={onDone} />
        ))}
      </ul>
    </section>
  );
}

function Scope({ scope, onDone }: { scope: AuditScopeJson; onDone: () => void }): VNode {
  const { id = '', auditor = '', extent, ends = '', state = '', exportsDirect, reviewsAlone, figuresAlone } = scope;
  const restriction = figuresAlone
    ? 'figures-alone'
    : reviewsAlone
      ? 'reviews-alone'
      : exportsDirect && 'exports-direct';
  const isOver = Date.parse(ends) < clusterNow();
  const currentState = isOver ? 'SCOPE_STATE_ENDED' : state;
  const stateText = t('scope-state', { state: currentState, day: dateOf(Date.parse(ends)) });
  return (
    <li class={currentState === 'SCOPE_STATE_ENDED' ? 'past' : undefined}>
      <Avatar id={auditor} />
      <div>
        <strong>
          <PersonName id={auditor} />
        </strong>
        {isOfficer.value && currentState === 'SCOPE_STATE_ASKED' ? (
          <a class="tag" href="/waits">
            {stateText}
          </a>
        ) : (
          <span class="tag">{stateText}</span>
        )}
        <small>
          <ExtentText extent={extent} />
          {restriction && ` · ${t(restriction)}`}
        </small>
      </div>
      {isOfficer.value && currentState !== 'SCOPE_STATE_ENDED' && (
        <button
          type="button"
          class="link"
          onClick={() => request('AuditService/EndScope', { id }).then(onDone, showError)}
        >
          {t('end-scope')}
        </button>
      )}
    </li>
  );
}
