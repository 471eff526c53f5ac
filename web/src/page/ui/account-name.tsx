// Names an account for auditors and operators, who must see which account an entry is recorded under.
import type { VNode } from 'preact';
import { personOf } from '../session.ts';
import { t } from '../words.ts';
import { PersonName } from './avatar.tsx';
import { nameOf } from './name.ts';

/** Names the user to whom an import has handed the account's history, if there is one. */
export function Successor({ id }: { id: string }): VNode | null {
  const successor = personOf(id).value?.successor;
  return successor ? <span class="tag">{t('handed-to', { name: nameOf(personOf(successor).value) })}</span> : null;
}

export function AccountName({ id }: { id: string }): VNode {
  return (
    <>
      <PersonName id={id} /> <Successor id={id} />
    </>
  );
}
