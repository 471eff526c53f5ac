// Edits the user's custom sidebar sections: their order, names and rooms.
import { ArrowDown, ArrowUp, Pencil, Plus } from 'lucide';
import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import { matches } from '../../model/find.ts';
import { FAVOURITES, moveRooms, type Section, sectionOf } from '../../model/sidebar.ts';
import { generateId } from '../../shared/id.ts';
import type { Room } from '../../shared/messages.ts';
import { preferences, setPreferences } from '../preferences.ts';
import { showError } from '../room/actions.ts';
import { RoomIcon, roomsByTitle, titleOf } from '../room/title.tsx';
import { Dialog } from '../ui/dialog.tsx';
import { Form } from '../ui/form-dialog.tsx';
import { Icon } from '../ui/icon.tsx';
import { focusNext } from '../ui/keys.ts';
import { markAllRead } from '../unread.ts';
import { t } from '../words.ts';
import { closeDialog, organise } from './open.ts';

/** These limits leave space for a few hundred rooms in the account's settings. */
const MAX_SECTIONS = 20;
const MAX_NAME_LENGTH = 40;

export const mayAddSection = (): boolean => preferences.value.sections.length < MAX_SECTIONS;

export function SidebarDialog(): VNode {
  const { sections, unreadFirst } = preferences.value;
  const shift = (section: Section, to: number): void =>
    setPreferences({ sections: sections.filter(other => other !== section).toSpliced(Math.max(0, to), 0, section) });
  const readAll = (): void => {
    closeDialog();
    markAllRead().catch(showError);
  };
  const button = (label: string, icon: typeof Pencil, action: () => void, isOff = false): VNode => (
    <button type="button" class="icon-button" aria-label={label} title={label} aria-disabled={isOff} onClick={action}>
      <Icon of={icon} size={16} />
    </button>
  );
  return (
    <Dialog title={t('organise')} onClose={closeDialog}>
      <div class="fields">
        <label class="choice-line">
          <input
            type="checkbox"
            checked={unreadFirst}
            autofocus
            onChange={() => setPreferences({ unreadFirst: !unreadFirst })}
          />
          <span>
            {t('unread-first')} <small>{t('unread-first-text')}</small>
          </span>
        </label>
        <p>
          <button type="button" class="link" onClick={readAll}>
            {t('mark-all-read')}
          </button>
        </p>
        <section>
          <h3>{t('your-sections')}</h3>
          <small>{t('your-sections-text', { most: MAX_SECTIONS })}</small>
          <ul class="lines own-sections">
            {sections.map((section, at) => {
              const { id, name } = section;
              return (
                <li key={id}>
                  <span class="name">{name}</span>
                  {button(t('section-up', { name }), ArrowUp, () => shift(section, at - 1), !at)}
                  {button(
                    t('section-down', { name }),
                    ArrowDown,
                    () => shift(section, at + 1),
                    at === sections.length - 1,
                  )}
                  {button(t('edit-section', { name }), Pencil, () => organise({ kind: 'section', id }))}
                </li>
              );
            })}
          </ul>
        </section>
      </div>
      <footer>
        <button type="button" class="button" disabled={!mayAddSection()} onClick={() => organise({ kind: 'section' })}>
          <Icon of={Plus} size={16} /> {t('new-section')}
        </button>
      </footer>
    </Dialog>
  );
}

export function SectionDialog({ id: known, room }: { id: string | undefined; room: string | undefined }): VNode {
  const layout = preferences.value;
  const [id] = useState(() => known ?? generateId().slice(-6));
  const section = layout.sections.find(other => other.id === id);
  const [before] = useState(() =>
    roomsByTitle.value.filter(room => sectionOf(room, layout) === id).map(({ id }) => id),
  );
  const [chosen, setChosen] = useState(room ? [room] : before);
  const [name, setName] = useState(section?.name ?? '');
  const save = (): void => {
    const named = { id, name: name.trim(), rooms: section?.rooms ?? [] };
    const sections = section
      ? layout.sections.map(other => (other === section ? named : other))
      : [...layout.sections, named];
    const emptied = moveRooms({ ...layout, sections }, before, '');
    setPreferences(moveRooms({ ...layout, ...emptied }, chosen, id));
    closeDialog();
  };
  const remove = (): void => {
    setPreferences({
      sections: layout.sections.filter(other => other !== section),
      folded: layout.folded.filter(other => other !== id),
    });
    closeDialog();
  };
  return (
    <Dialog
      title={section ? t('edit-section', { name: section.name }) : t('new-section')}
      class="section-dialog"
      onClose={closeDialog}
    >
      <Form submit={save} onCancel={closeDialog}>
        <label>
          {t('room-name')}
          <input
            value={name}
            onInput={event => setName(event.currentTarget.value)}
            required
            pattern=".*\S.*"
            maxlength={MAX_NAME_LENGTH}
            autocomplete="off"
            autofocus
          />
        </label>
        <RoomChecks chosen={chosen} onChange={setChosen} />
        {section && (
          <p>
            <button type="button" class="link" onClick={remove}>
              {t('remove-section')}
            </button>{' '}
            <small>{t('remove-section-text')}</small>
          </p>
        )}
      </Form>
    </Dialog>
  );
}

/** A filterable list of checkboxes for choosing many rooms at once. The list is a single tab stop. */
function RoomChecks({ chosen, onChange }: { chosen: string[]; onChange: (rooms: string[]) => void }): VNode {
  const [query, setQuery] = useState('');
  const [first] = useState(new Set(chosen));
  const found = roomsByTitle.value
    .filter(room => !room.archived && matches(titleOf(room), query))
    .sort((a, b) => Number(first.has(b.id)) - Number(first.has(a.id)));
  const set = (ids: string[], isIn: boolean): void =>
    onChange([...chosen.filter(id => !ids.includes(id)), ...(isIn ? ids : [])]);
  const sectionNameOf = (room: Room): string | undefined => {
    const place = sectionOf(room, preferences.value);
    return place === FAVOURITES ? t(place) : preferences.value.sections.find(({ id }) => id === place)?.name;
  };
  return (
    <fieldset class="room-checks">
      <legend>{t('rooms-chosen', { rooms: chosen.length })}</legend>
      <input
        type="search"
        aria-label={t('find-room')}
        placeholder={t('find-room')}
        value={query}
        onInput={event => setQuery(event.currentTarget.value)}
        onKeyDown={event => event.key === 'Enter' && event.preventDefault()}
      />
      <div>
        {query && found.length > 1 && (
          <button
            type="button"
            class="link"
            onClick={() =>
              set(
                found.map(({ id }) => id),
                true,
              )
            }
          >
            {t('choose-all-rooms', { rooms: found.length })}
          </button>
        )}
        {!found.length && <p class="quiet">{t('nothing-found')}</p>}
        <ul onKeyDown={event => focusNext(event, event.currentTarget, 'input')}>
          {found.map((room, at) => (
            <li key={room.id}>
              <label>
                <input
                  type="checkbox"
                  tabIndex={at ? -1 : 0}
                  checked={chosen.includes(room.id)}
                  onChange={event => set([room.id], event.currentTarget.checked)}
                />
                <RoomIcon room={room} size={16} /> <span class="name">{titleOf(room)}</span>
                {!first.has(room.id) && <small>{sectionNameOf(room)}</small>}
              </label>
            </li>
          ))}
        </ul>
      </div>
    </fieldset>
  );
}
