// Shows an auditor which users have confirmed reading a message and when, and which have not.
import './confirmations.css';
import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import type { AcknowledgementJson } from '../../gen/hansard/v1/acknowledgement_pb.ts';
import type { AuditAcknowledgementsResponseJson, LookJson } from '../../gen/hansard/v1/audit_pb.ts';
import { showError } from '../room/actions.ts';
import { call } from '../session.ts';
import { PersonName } from '../ui/avatar.tsx';
import { t } from '../words.ts';
import { zonedMoment } from './zoned.ts';

const PAGE = 1000;

interface Props {
  look: LookJson;
  room: string;
  seq: string;
}

interface Found {
  people: AcknowledgementJson[];
  due: number;
}

/** Returns the users in the order of their confirmations. Users who have not confirmed come last. */
async function read({ look, room, seq }: Props): Promise<Found> {
  const people: AcknowledgementJson[] = [];
  let page: AuditAcknowledgementsResponseJson = {};
  do {
    const pageToken = page.nextPageToken ?? '';
    page = await call('AuditService/AuditAcknowledgements', { look, room, seq, pageSize: PAGE, pageToken });
    people.push(...(page.people ?? []));
  } while (page.nextPageToken);
  const order = (confirmation: AcknowledgementJson): number => Number(confirmation.seq) || Number.MAX_SAFE_INTEGER;
  return { people: people.sort((a, b) => order(a) - order(b)), due: Date.parse(page.due ?? '') };
}

/** Loads only on a click, because it is a separate audited access. */
export function Confirmations(props: Props): VNode {
  const [found, setFound] = useState<Found>();
  const toggle = (): void => (found ? setFound(undefined) : void read(props).then(setFound, showError));
  return (
    <div class="system continued who-confirmed">
      <button type="button" class="link" aria-expanded={!!found} onClick={toggle}>
        {t('audit-confirmations')}
      </button>
      {found && <ConfirmationTable {...found} />}
    </div>
  );
}

function ConfirmationTable({ people, due }: Found): VNode {
  return (
    <table>
      <caption>
        {t('audit-confirmed-count', {
          confirmed: people.filter(confirmation => confirmation.time).length,
          people: people.length,
        })}
      </caption>
      <tbody>
        {people.map(({ person = '', time, seq = '', left, deactivated }) => (
          <tr key={person}>
            <th scope="row" title={person}>
              <PersonName id={person} />
            </th>
            <td>
              {time ? `${zonedMoment(Date.parse(time))} · ${t('entry-number', { seq })} ` : t('audit-not-confirmed')}
              {time && Date.parse(time) > due && <span class="tag gone">{t('audit-confirmed-late')}</span>}
              {left && ` · ${t('audit-left-room', { time: zonedMoment(Date.parse(left)) })}`}
              {deactivated && ` · ${t('audit-deactivated')}`}
            </td>
          </tr>
        ))}
      </tbody>
    </table>
  );
}
