// The dialog that exports everything that one user wrote in a period: the form that chooses the user and the period.
import type { ComponentChildren, VNode } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import type { AuditScopeJson, LookJson } from '../../gen/hansard/v1/audit_pb.ts';
import { type Plan, UserExport } from '../../model/user-export.ts';
import { clusterNow } from '../../shared/clock.ts';
import { showError } from '../room/actions.ts';
import { call, me, personOf } from '../session.ts';
import { Dialog } from '../ui/dialog.tsx';
import { Form, validationError } from '../ui/form-dialog.tsx';
import { nameOf } from '../ui/name.ts';
import { PersonPicker } from '../ui/person-picker.tsx';
import { Loading } from '../ui/states.tsx';
import { t } from '../words.ts';
import { readCollections } from './collect.tsx';
import { ExportProgress, useExport } from './export-progress.tsx';
import { Chip, ExtentText } from './extent.tsx';
import { readAll } from './pages.ts';
import { startOfDay } from './zoned.ts';

/** Leaves room for the period and the part's number in a collection's name, which has at most 128 bytes. */
const MAX_NAME_BYTES = 48;

/** The values of the form. A day is empty if the period is open at that end. */
interface Chosen {
  person: string;
  first: string;
  last: string;
  withFiles: boolean;
}

export function ExportUser({ look, onClose }: { look: LookJson; onClose: () => void }): VNode {
  const [isOpen, setOpen] = useState(false);
  const [chosen, setChosen] = useState<Chosen>({ person: '', first: '', last: '', withFiles: true });
  const exporting = useExport(look);
  const start = (): void => {
    if (!chosen.person) throw validationError('user-export-no-user');
    const collectionNames = async () => (await readCollections(look)).map(({ name = '' }) => name);
    exporting.start(new UserExport(planOf(look, chosen), { call, collectionNames }), chosen.withFiles);
  };
  // An unfinished export is kept, so that a stray click beside the dialog does not lose it.
  const close = (): void => {
    if (exporting.isDone) exporting.discard();
    else exporting.cancel();
    setOpen(false);
    onClose();
  };
  return (
    <>
      <button type="button" class="button" onClick={() => setOpen(true)}>
        {t('user-export')}
      </button>
      {isOpen && (
        <Dialog title={t('user-export')} class="user-export" onClose={close}>
          {exporting.job ? (
            <ExportProgress job={exporting.job} exporting={exporting} onClose={close} />
          ) : (
            <WithScopes look={look}>
              {/* The key clears the error about a missing user. */}
              <Form key={chosen.person} action={t('export')} submit={start} onCancel={close}>
                <Fields chosen={chosen} change={setChosen} />
              </Form>
            </WithScopes>
          )}
        </Dialog>
      )}
    </>
  );
}

function planOf(look: LookJson, { person, first, last }: Chosen): Plan {
  const name = nameOf(personOf(person).peek());
  const { read } = new TextEncoder().encodeInto(name, new Uint8Array(MAX_NAME_BYTES));
  const period = t('user-export-period', {
    first,
    last,
    ends: `${first ? 'first' : 'open'}-${last ? 'last' : 'open'}`,
  });
  return {
    look,
    wanted: { person, from: startOfDay(first), until: startOfDay(last, 1) },
    nameOf: ({ copy, part, parts }) =>
      [
        `${name.slice(0, read).trim()}, ${period}${copy > 1 ? ` (${copy})` : ''}`,
        ...(parts > 1 ? [t('user-export-part', { part, parts })] : []),
      ].join(', '),
    notes: {
      incomplete: t('user-export-note-incomplete'),
      complete: t('user-export-note', { name, period, zone: timeZone() }),
    },
  };
}

const timeZone = (): string => Intl.DateTimeFormat().resolvedOptions().timeZone;

const allowsReading = ({ auditor, state, ends = '', reviewsAlone, figuresAlone }: AuditScopeJson): boolean =>
  auditor === me.peek() &&
  state === 'SCOPE_STATE_GIVEN' &&
  Date.parse(ends) > clusterNow() &&
  !reviewsAlone &&
  !figuresAlone;

/** Describes the auditor's approved scopes in this case. The children are rendered only if there is one. */
function WithScopes({ look, children }: { look: LookJson; children: ComponentChildren }): VNode {
  const [scopes, setScopes] = useState<AuditScopeJson[]>();
  useEffect(() => {
    const read = readAll<AuditScopeJson>('ListScopes', 'scopes', { case: look.case });
    read.then(all => setScopes(all.filter(allowsReading)), showError);
  }, [look]);
  if (!scopes) return <Loading />;
  if (!scopes.length)
    return (
      <p>
        {t('user-export-no-scope')} <a href="/record/cases">{t('user-export-cases')}</a>
      </p>
    );
  return (
    <>
      <div class="scopes">
        <p>{t('user-export-text')}</p>
        <ul>
          {scopes.map(({ id, extent }) => (
            <li key={id}>
              <ExtentText extent={extent} />
            </li>
          ))}
        </ul>
        {!scopes.some(({ exportsDirect }) => exportsDirect) && <p>{t('user-export-no-direct')}</p>}
      </div>
      {children}
    </>
  );
}

function Fields({ chosen, change }: { chosen: Chosen; change: (chosen: Chosen) => void }): VNode {
  const { person, first, last, withFiles } = chosen;
  const firstDay = useRef<HTMLInputElement>(null);
  // The picker had the focus, and is gone once a user is chosen.
  useEffect(() => void (person && firstDay.current?.focus()), [person]);
  return (
    <>
      <fieldset>
        <legend>{t('user-export-user')}</legend>
        {person ? (
          <Chip onClick={() => change({ ...chosen, person: '' })}>{nameOf(personOf(person).value)}</Chip>
        ) : (
          <PersonPicker withSelf withImported onPick={id => change({ ...chosen, person: id })} />
        )}
      </fieldset>
      <div class="period">
        <label>
          {t('user-export-first')}
          <input
            ref={firstDay}
            type="date"
            value={first}
            onInput={event => change({ ...chosen, first: event.currentTarget.value })}
          />
        </label>
        <label>
          {t('user-export-last')}
          <input
            type="date"
            min={first}
            value={last}
            onInput={event => change({ ...chosen, last: event.currentTarget.value })}
          />
        </label>
        <small>{t('user-export-days', { zone: timeZone() })}</small>
      </div>
      <label class="choice-line">
        <input
          type="checkbox"
          checked={withFiles}
          onChange={event => change({ ...chosen, withFiles: event.currentTarget.checked })}
        />
        {t('user-export-files')}
      </label>
    </>
  );
}
