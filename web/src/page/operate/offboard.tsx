// Shows what a user leaves behind, and deactivates them.
import type { VNode } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import type { OffboardPersonResponseJson } from '../../gen/hansard/v1/operator_pb.ts';
import type { PersonJson } from '../../gen/hansard/v1/person_pb.ts';
import { showError } from '../room/actions.ts';
import { cachePeople, call, request } from '../session.ts';
import { Dialog } from '../ui/dialog.tsx';
import { Form } from '../ui/form-dialog.tsx';
import { nameOf, stripBidi } from '../ui/name.ts';
import { showToast } from '../ui/toast.tsx';
import { t } from '../words.ts';

export function Offboard({ person, onClose }: { person: PersonJson; onClose: () => void }): VNode | null {
  const [report, setReport] = useState<OffboardPersonResponseJson>();
  const name = nameOf(person);
  useEffect(() => {
    call<OffboardPersonResponseJson>('OperatorService/OffboardPerson', { person: person.id, dryRun: true }).then(
      setReport,
      (error: unknown) => {
        onClose();
        showError(error);
      },
    );
  }, [person.id]);
  if (!report) return null;
  const submit = async (): Promise<void> => {
    await request('OperatorService/OffboardPerson', { person: person.id });
    cachePeople([{ ...person, inactive: true }]);
    onClose();
    showToast(t('offboarded', { name }));
  };
  return (
    <Dialog title={t('offboard-title', { name })} onClose={onClose}>
      <Form action={t('offboard')} submit={submit} onCancel={onClose}>
        {!person.inactive && <p>{t('lock-out-text', { name })}</p>}
        <ul class="lines">
          {report.items?.map(({ kind: fullKind = '', id = '', name = '', count = 0 }) => {
            const kind = fullKind.replace('OFFBOARDING_KIND_', '');
            return (
              <li key={kind + id}>
                <div>
                  <strong>
                    {t('offboard-item', { kind })}: {stripBidi(name) || id || count}
                  </strong>
                  <small>{t('offboard-effect', { kind })}</small>
                </div>
              </li>
            );
          })}
        </ul>
        {report.incomplete && <p class="fault">{t('offboard-incomplete')}</p>}
      </Form>
    </Dialog>
  );
}
