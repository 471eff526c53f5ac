import { ChevronDown, ChevronRight, Ellipsis, Plus, Search } from 'lucide';
import type { ComponentChildren, VNode } from 'preact';
import { creating } from '../creating.ts';
import { moveRoom, organise } from '../organise/open.ts';
import { preferences, toggle } from '../preferences.ts';
import { navigate } from '../route.ts';
import { Icon } from '../ui/icon.tsx';
import { MenuItem, Popup } from '../ui/popup.tsx';
import { t } from '../words.ts';
import { DRAGGED_ROOM, IconButton } from './links.tsx';

/**
 * A sidebar section. It collapses to its unread rooms, and accepts dragged rooms. Only custom sections have a `name`.
 */
export function Section({
  id,
  name,
  children,
}: {
  id: string;
  name: string | undefined;
  children: ComponentChildren;
}): VNode {
  const isFolded = preferences.value.folded.includes(id);
  const isPlace = id !== 'unread-rooms';
  const title = name ?? t(id);
  const over = (event: DragEvent): void => {
    if (isPlace && event.dataTransfer?.types.includes(DRAGGED_ROOM)) event.preventDefault();
  };
  const drop = (event: DragEvent): void => {
    event.preventDefault();
    const room = event.dataTransfer?.getData(DRAGGED_ROOM);
    if (room) moveRoom(room, id);
  };
  return (
    <section aria-label={title} onDragOver={over} onDrop={drop}>
      <header class="section-head">
        <h2>
          {isPlace ? (
            <button type="button" class="fold" aria-expanded={!isFolded} onClick={() => toggle('folded', id)}>
              <span class="name">{title}</span> <Icon of={isFolded ? ChevronRight : ChevronDown} size={14} />
            </button>
          ) : (
            title
          )}
        </h2>
        {id === 'rooms' && <AddRoom />}
        {id === 'direct' && (
          <IconButton label={t('write-somebody')} icon={Plus} onClick={() => organise({ kind: 'new-message' })} />
        )}
        {name && (
          <IconButton
            label={t('edit-section', { name })}
            icon={Ellipsis}
            onClick={() => organise({ kind: 'section', id })}
          />
        )}
      </header>
      {children}
    </section>
  );
}

function AddRoom(): VNode {
  return (
    <Popup label={t('add-room')} button={<Icon of={Plus} size={16} />}>
      {close => (
        <>
          <MenuItem
            icon={<Icon of={Search} size={16} />}
            onClick={() => {
              close();
              navigate('/browse');
            }}
          >
            {t('browse')}
          </MenuItem>
          <MenuItem
            icon={<Icon of={Plus} size={16} />}
            onClick={() => {
              close();
              creating.value = true;
            }}
          >
            {t('create-room')}
          </MenuItem>
        </>
      )}
    </Popup>
  );
}
