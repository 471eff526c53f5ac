// Edits a user's zone. The policy refers to zones, and external users sign in at a different address.
import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import type { SetPersonZoneResponseJson } from '../../gen/hansard/v1/account_pb.ts';
import type { PersonJson, ZoneJson } from '../../gen/hansard/v1/person_pb.ts';
import { cachePeople, request } from '../session.ts';
import { Dialog } from '../ui/dialog.tsx';
import { Form } from '../ui/form-dialog.tsx';
import { nameOf } from '../ui/name.ts';
import { t } from '../words.ts';

const ZONES: [ZoneJson, string][] = [
  ['ZONE_INSIDE', 'inside'],
  ['ZONE_DMZ', 'dmz'],
  ['ZONE_OUTSIDE', 'outside'],
];

interface FieldsProps {
  zone: ZoneJson;
  change?: (zone: ZoneJson) => void;
}

export function ZoneFields({ zone: current, change }: FieldsProps): VNode {
  return (
    <fieldset>
      <legend>{t('zone-where')}</legend>
      {ZONES.map(([value, zone]) => (
        <label key={value} class="choice-line">
          <input
            type="radio"
            name="zone"
            value={value}
            defaultChecked={value === current}
            onChange={() => change?.(value)}
          />
          <span>
            {t('zone', { zone })} <small>{t('zone-text', { zone })}</small>
          </span>
        </label>
      ))}
    </fieldset>
  );
}

export function ChangeZone({ person, onClose }: { person: PersonJson; onClose: () => void }): VNode {
  const [done, setDone] = useState<SetPersonZoneResponseJson>();
  const name = nameOf(person);
  const submit = async (form: FormData): Promise<void> => {
    const zone = form.get('zone');
    const response = await request<SetPersonZoneResponseJson>('AccountService/SetPersonZone', {
      person: person.id,
      zone,
    });
    if (response.person) cachePeople([response.person]);
    if (response.endedRules?.length || response.newRules?.length) setDone(response);
    else onClose();
  };
  return (
    <Dialog title={t('zone-of', { name })} onClose={onClose}>
      {done ? (
        <>
          {[done.endedRules ?? [], done.newRules ?? []].map(
            (rules, at) =>
              rules.length > 0 && (
                <div key={String(at)}>
                  <p>{t(at ? 'zone-new-rules' : 'zone-ended-rules', { name })}</p>
                  <ul class="bullets">
                    {rules.map(rule => (
                      <li key={rule}>{rule}</li>
                    ))}
                  </ul>
                </div>
              ),
          )}
          <footer>
            <button type="button" class="button primary" onClick={onClose}>
              {t('close')}
            </button>
          </footer>
        </>
      ) : (
        <Form submit={submit} onCancel={onClose}>
          <ZoneFields zone={person.zone ?? 'ZONE_INSIDE'} />
        </Form>
      )}
    </Dialog>
  );
}
