// The user's bots. Each bot has an owner, who creates its tokens.
import type { VNode } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import type { PersonJson } from '../../gen/hansard/v1/person_pb.ts';
import { allPeople } from '../directory.ts';
import { showError } from '../room/actions.ts';
import { canGenerateSecrets } from '../secret.ts';
import { cachePeople, me, request } from '../session.ts';
import { Avatar } from '../ui/avatar.tsx';
import { nameOf } from '../ui/name.ts';
import { t } from '../words.ts';
import { CredentialList } from './credentials.tsx';
import { NewToken } from './new-token.tsx';

export function Bots(): VNode {
  const [bots, setBots] = useState<PersonJson[]>([]);
  const own = me.value;
  useEffect(() => {
    allPeople().then(
      people => setBots(people.filter(({ bot, owner, inactive }) => bot && !inactive && owner === own)),
      () => undefined,
    );
  }, [own]);
  const create = (event: SubmitEvent): void => {
    event.preventDefault();
    const form = event.currentTarget as HTMLFormElement;
    const name = String(new FormData(form).get('name')).trim();
    request<{ person: PersonJson }>('AccountService/CreateBot', { name }).then(({ person }) => {
      form.reset();
      cachePeople([person]);
      setBots(before => [...before, person]);
    }, showError);
  };
  return (
    <section>
      <h2>{t('bots')}</h2>
      <p class="quiet">{t('bots-text')}</p>
      {bots.map(bot => (
        <Bot key={bot.id} bot={bot} />
      ))}
      <form class="beside" onSubmit={create}>
        <input name="name" required maxlength={128} placeholder={t('bot-name')} aria-label={t('bot-name')} />
        <button type="submit" class="button">
          {t('create-bot')}
        </button>
      </form>
    </section>
  );
}

function Bot({ bot }: { bot: PersonJson }): VNode {
  const [reloads, setReloads] = useState(0);
  const id = bot.id as string;
  return (
    <div class="bot">
      <h3>
        <Avatar id={id} size="s" /> {nameOf(bot)}
      </h3>
      <CredentialList person={id} reloads={reloads} />
      {canGenerateSecrets && <NewToken person={id} onDone={() => setReloads(reloads + 1)} />}
    </div>
  );
}
