// Retention periods by room, by group, and the default.
import type { VNode } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import type { RetentionJson, SetRetentionResponseJson } from '../../gen/hansard/v1/audit_pb.ts';
import { loadApprovalRequests } from '../approvals.ts';
import { groupName, readGroups } from '../groups.ts';
import { showError } from '../room/actions.ts';
import { request } from '../session.ts';
import { FormDialog, validationError } from '../ui/form-dialog.tsx';
import { Loading } from '../ui/states.tsx';
import { showToast } from '../ui/toast.tsx';
import { t } from '../words.ts';
import { ConversationPicker, GroupPicker, roomName } from './extent.tsx';
import { Head } from './head.tsx';
import { readAll } from './pages.ts';

const DAY_S = 86_400;
const MAX_DAYS = 36_500;

type Target = 'everything' | 'room' | 'group';

export function Retention(): VNode {
  const [rules, setRules] = useState<RetentionJson[]>();
  const read = async (): Promise<void> => {
    const [found] = await Promise.all([
      readAll<RetentionJson>('ListRetention', 'retention'),
      readGroups().catch(() => undefined),
    ]);
    setRules(found);
  };
  const reload = (): void => void read().catch(showError);
  useEffect(reload, []);
  if (!rules) return <Loading />;
  const clear = ({ keep: _, ...target }: RetentionJson): void => void set(target, true).then(reload, showError);
  const hasDefault = rules.some(({ everything }) => everything);
  return (
    <>
      <Head text={t('keeping-text')}>
        <NewRule onDone={reload} />
      </Head>
      <ul class="lines">
        {!hasDefault && (
          <li>
            <div>
              <strong>{t('keep-everything')}</strong>
              <small>{t('keep-ever')}</small>
            </div>
          </li>
        )}
        {rules.map(rule => (
          <li key={rule.room ?? rule.group ?? ''}>
            <div>
              <strong>{nameOfRule(rule)}</strong>
              <small>{describePeriod(rule.keep)}</small>
            </div>
            <button type="button" class="link" onClick={() => clear(rule)}>
              {t('take-away')}
            </button>
          </li>
        ))}
      </ul>
    </>
  );
}

function describePeriod(keep: string | undefined): string {
  if (!keep) return t('keep-ever');
  const days = Math.round((Number.parseFloat(keep) / DAY_S) * 10) / 10;
  return days < 1 ? t('keep-short') : t('keep-days', { days });
}

function nameOfRule({ room, group }: RetentionJson): string {
  if (room) return t('keep-room', { name: roomName(room) });
  return group ? t('keep-group', { name: groupName(group) }) : t('keep-everything');
}

/** Sets or clears a retention rule. Shortening retention requires a second person's approval. */
async function set(retention: RetentionJson, clear = false): Promise<void> {
  const { act } = await request<SetRetentionResponseJson>('AuditService/SetRetention', { retention, clear });
  if (!act) return;
  showToast(t('act-asked'));
  loadApprovalRequests();
}

function NewRule({ onDone }: { onDone: () => void }): VNode {
  const [target, setTarget] = useState<Target>('everything');
  const [id, setId] = useState('');
  const submit = (form: FormData): Promise<void> => {
    if (target !== 'everything' && !id) throw validationError('keep-nothing');
    const days = Number(form.get('days'));
    const keep = days ? { keep: `${days * DAY_S}s` } : {};
    return set({ ...(target === 'everything' ? { everything: true } : { [target]: id }), ...keep });
  };
  const Picker = target === 'room' ? ConversationPicker : GroupPicker;
  return (
    <FormDialog title={t('new-rule')} action={t('save')} isPrimary submit={submit} onDone={onDone}>
      <label>
        {t('keep-what')}
        <select
          value={target}
          onChange={event => {
            setId('');
            setTarget(event.currentTarget.value as Target);
          }}
        >
          <option value="everything">{t('keep-everything')}</option>
          <option value="room">{t('keep-one-room')}</option>
          <option value="group">{t('keep-one-group')}</option>
        </select>
      </label>
      {target !== 'everything' &&
        (id ? (
          <button type="button" class="chip chosen" title={t('take-away')} onClick={() => setId('')}>
            {target === 'room' ? roomName(id) : groupName(id)}
          </button>
        ) : (
          <Picker onPick={setId} />
        ))}
      <label>
        {t('keep-how-long')}
        <input name="days" type="number" min={1} max={MAX_DAYS} placeholder={t('keep-ever')} />
        <small>{t('keep-hint')}</small>
      </label>
    </FormDialog>
  );
}
