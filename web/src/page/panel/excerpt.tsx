import { Paperclip } from 'lucide';
import type { ComponentChildren, VNode } from 'preact';
import { captionOf } from '../../model/files.ts';
import { originalTime } from '../../model/imported.ts';
import { dayAndTimeOf } from '../../model/time.ts';
import type { EventJson } from '../../shared/messages.ts';
import { mentionedIn } from '../room/members.ts';
import { Avatar, authorOf, PersonName } from '../ui/avatar.tsx';
import { Icon } from '../ui/icon.tsx';
import { Text } from '../ui/text.tsx';
import { t } from '../words.ts';
import { ImportMark } from '../writing/lazy.ts';

interface ExcerptProps {
  event: EventJson;
  /** The room's name, for lists that span several rooms. */
  where?: string | undefined;
  isNew?: boolean | undefined;
  children?: ComponentChildren;
}

/** Makes a click anywhere on an excerpt follow its first link, unless it hits a control or selects text. */
function follow({ target, currentTarget }: MouseEvent): void {
  const isHandled = (target as Element).closest('a, button') !== null || getSelection()?.isCollapsed === false;
  if (!isHandled) (currentTarget as Element).querySelector('a')?.click();
}

/** Shows a message outside its room, with a link to it. */
export function Excerpt({ event, where, isNew, children }: ExcerptProps): VNode {
  const { room, seq, text = '', files = [] } = event;
  const sender = authorOf(event.sender);
  const caption = captionOf(text, files);
  return (
    // biome-ignore lint/a11y/useKeyWithClickEvents: its first link does the same
    <li class={isNew ? 'new' : undefined} onClick={follow}>
      <a href={`/rooms/${room}/${seq}`} title={t('show-in-room')}>
        <Avatar id={sender} size="s" />
        <strong>
          <PersonName id={sender} />
        </strong>
        <span class="quiet">
          {where && `${where} · `}
          {dayAndTimeOf(Date.parse(originalTime(event)))} {event.imported && <ImportMark event={event} />}
        </span>
      </a>
      <div class="text">
        {caption && <Text text={caption} mentions={mentionedIn(event)} />}
        {files.map(({ name }, at) => (
          <p key={at}>
            <Icon of={Paperclip} size={14} /> {name}
          </p>
        ))}
        {!caption && !files.length && <p class="deleted">{t('deleted')}</p>}
      </div>
      {children}
    </li>
  );
}
