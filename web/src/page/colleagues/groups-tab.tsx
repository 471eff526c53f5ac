// The directory's tab for mentionable groups. Custom groups can be edited here.
import { Building2, UsersRound, X } from 'lucide';
import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import { matches } from '../../model/find.ts';
import { type Group, readAllGroups, readGroupMembers } from '../groups.ts';
import { messageOf } from '../room/open-room.ts';
import { me, personOf, request } from '../session.ts';
import { Avatar, PersonName } from '../ui/avatar.tsx';
import { Dialog } from '../ui/dialog.tsx';
import { FormDialog } from '../ui/form-dialog.tsx';
import { Icon } from '../ui/icon.tsx';
import { byName, nameOf, stripBidi } from '../ui/name.ts';
import { PersonPicker } from '../ui/person-picker.tsx';
import { Empty, Loading } from '../ui/states.tsx';
import { t } from '../words.ts';
import { canManage, NameField, nameIn, PAGE, SearchBar, ShowMore, useList } from './controls.tsx';

const originOf = ({ creator }: Group): string =>
  creator ? t('made-by', { name: nameOf(personOf(creator).value) }) : t('company-group');

export function GroupsTab(): VNode {
  const [groups, refresh] = useList(readAllGroups);
  const [query, setQuery] = useState('');
  const [shown, setShown] = useState(PAGE);
  const [openedId, open] = useState('');
  const isOwn = ({ joined, creator }: Group): number => Number(joined || creator === me.value);
  const found = groups?.filter(({ name = '' }) => matches(name, query)).sort((a, b) => isOwn(b) - isOwn(a));
  const opened = groups?.find(({ id }) => id === openedId);
  const create = async (form: FormData): Promise<void> => {
    const body = { name: nameIn(form), members: [me.peek()] };
    open((await request<{ group: string }>('PersonService/CreateCustomGroup', body)).group);
  };
  return (
    <>
      <SearchBar label={t('find-groups')} onQuery={setQuery}>
        <FormDialog isPrimary title={t('new-custom-group')} action={t('create')} submit={create} onDone={refresh}>
          <p>{t('groups-text')}</p>
          <NameField />
        </FormDialog>
      </SearchBar>
      {!found && <Loading />}
      {found?.length === 0 && <Empty title={t(query ? 'nothing-found' : 'no-groups')} text={t('groups-text')} />}
      <ul class="tiles">
        {found?.slice(0, shown).map(group => (
          <li key={group.id}>
            <button type="button" class="tile" onClick={() => open(group.id ?? '')}>
              <Icon of={group.creator ? UsersRound : Building2} size={24} />
              <span>
                <strong>
                  @{stripBidi(group.name ?? '')}
                  {group.joined && <span class="tag">{t('group-joined')}</span>}
                </strong>
                <small>
                  {t('members', { members: group.members ?? 0 })} · {originOf(group)}
                </small>
                {group.shadowed && <small class="fault">{t('group-shadowed')}</small>}
              </span>
            </button>
          </li>
        ))}
      </ul>
      {found && found.length > shown && <ShowMore onClick={() => setShown(shown + PAGE)} />}
      {opened && <GroupDialog group={opened} onChange={refresh} onClose={() => open('')} />}
    </>
  );
}

function GroupDialog({ group, onChange, onClose }: { group: Group; onChange: () => void; onClose: () => void }): VNode {
  const { id = '', name = '', creator, joined } = group;
  const [members, refresh] = useList(async () =>
    (await readGroupMembers(id)).sort(byName).map(person => person.id ?? ''),
  );
  const [shown, setShown] = useState(PAGE);
  const [fault, setFault] = useState('');
  const canChange = joined || canManage(creator);
  const groupRequest = (method: string, body = {}) => request(`PersonService/${method}`, { group: id, ...body });
  const change = async (body: { add: string[] } | { remove: string[] }): Promise<void> => {
    setFault(await groupRequest('ChangeCustomGroupMembers', body).then(() => '', messageOf));
    refresh();
    onChange();
  };
  return (
    <Dialog title={`@${stripBidi(name)}`} class="group-dialog" onClose={onClose}>
      <p class="quiet">
        {t('members', { members: group.members ?? 0 })} · {originOf(group)}
      </p>
      <ul class="lines">
        {members?.slice(0, shown).map(person => (
          <li key={person}>
            <Avatar id={person} />
            <div>
              <PersonName id={person} />
            </div>
            {canChange && person !== me.value && (
              <button
                type="button"
                class="icon-button"
                aria-label={t('remove-from-group', { name: nameOf(personOf(person).value) })}
                onClick={() => change({ remove: [person] })}
              >
                <Icon of={X} />
              </button>
            )}
          </li>
        ))}
      </ul>
      {members && members.length > shown && <ShowMore onClick={() => setShown(shown + PAGE)} />}
      {canChange && members && (
        <section>
          <h3>{t('add-to-group')}</h3>
          <PersonPicker withSelf without={members} onPick={person => change({ add: [person] })} />
        </section>
      )}
      {creator && !canChange && <p class="quiet">{t('group-ask')}</p>}
      {fault && (
        <p class="fault" role="alert">
          {fault}
        </p>
      )}
      <footer>
        {joined && (
          <button type="button" class="button" onClick={() => change({ remove: [me.value] })}>
            {t('leave-custom-group')}
          </button>
        )}
        {canManage(creator) && (
          <>
            <FormDialog
              title={t('rename-group')}
              action={t('save')}
              submit={form => groupRequest('RenameCustomGroup', { name: nameIn(form) })}
              onDone={onChange}
            >
              <NameField name={name} />
            </FormDialog>
            <FormDialog
              title={t('delete')}
              action={t('end-group')}
              submit={() => groupRequest('EndCustomGroup')}
              onDone={onChange}
            >
              <p>{t('end-group-text', { name })}</p>
            </FormDialog>
          </>
        )}
      </footer>
    </Dialog>
  );
}
