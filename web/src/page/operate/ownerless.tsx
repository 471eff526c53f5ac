// Lists bots whose owner was deactivated. They can still post, but cannot read until an operator assigns a new owner.
import type { VNode } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import type { PersonJson } from '../../gen/hansard/v1/person_pb.ts';
import { loadAllPeople } from '../directory.ts';
import { showError } from '../room/actions.ts';
import { personOf, request } from '../session.ts';
import { Avatar } from '../ui/avatar.tsx';
import { Dialog } from '../ui/dialog.tsx';
import { nameOf } from '../ui/name.ts';
import { PersonPicker } from '../ui/person-picker.tsx';
import { t } from '../words.ts';

async function readOwnerless(): Promise<PersonJson[]> {
  const all = await loadAllPeople();
  const deactivated = new Set(all.filter(({ inactive }) => inactive).map(({ id }) => id));
  return all.filter(({ bot, inactive, owner }) => bot && !inactive && deactivated.has(owner));
}

export function Ownerless(): VNode | null {
  const [bots, setBots] = useState<PersonJson[]>([]);
  const [chosen, choose] = useState<PersonJson>();
  const read = (): void => void readOwnerless().then(setBots, showError);
  useEffect(read, []);
  if (!bots.length) return null;
  const assignOwner = (owner: string): void => {
    choose(undefined);
    request('AccountService/SetBotOwner', { bot: chosen?.id, owner }).then(read, showError);
  };
  return (
    <section>
      <h2>{t('ownerless')}</h2>
      <ul class="lines">
        {bots.map(bot => (
          <li key={bot.id}>
            <Avatar id={bot.id ?? ''} />
            <div>
              <strong>{nameOf(bot)}</strong>
              <small>{t('ownerless-text', { name: nameOf(personOf(bot.owner ?? '').value) })}</small>
            </div>
            <button type="button" class="button" onClick={() => choose(bot)}>
              {t('ownerless-give')}
            </button>
          </li>
        ))}
      </ul>
      {chosen && (
        <Dialog title={t('ownerless-whose', { name: nameOf(chosen) })} onClose={() => choose(undefined)}>
          <PersonPicker onPick={assignOwner} />
        </Dialog>
      )}
    </section>
  );
}
