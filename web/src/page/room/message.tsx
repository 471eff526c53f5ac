// One row of a room: a message or a system line.
import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import { captionOf } from '../../model/files.ts';
import type { MentionTarget } from '../../model/mentions.ts';
import { copiedReply } from '../../model/reply-copy.ts';
import { dayAndTimeOf, dayNumber, dayOf, timeOf } from '../../model/time.ts';
import type { Entry } from '../../model/timeline.ts';
import { CallCard } from '../calls/lazy.ts';
import { Files } from '../files/lazy.ts';
import { panel } from '../panel/open.ts';
import { StatusEmoji } from '../people.tsx';
import { personOf } from '../session.ts';
import { Avatar, authorOf, Outsider, PersonName } from '../ui/avatar.tsx';
import { EmojiOf } from '../ui/custom-emoji.tsx';
import { memo } from '../ui/memo.ts';
import { nameOf } from '../ui/name.ts';
import { Text } from '../ui/text.tsx';
import { t } from '../words.ts';
import { ImportMark, writingExtras } from '../writing/lazy.ts';
import { isWritable, react, showVersions } from './actions.ts';
import { mentionedIn } from './members.ts';
import { openedRoom } from './open-room.ts';
import { SystemLine } from './system-line.tsx';
import { Replies } from './thread.tsx';
import { Tools } from './tools.tsx';

/** Consecutive messages from one sender in the same window of this length share a header. */
const GROUPING_MS = 5 * 60_000;

interface RowProps {
  entry: Entry;
  before: Entry | undefined;
  /** The time of the row above, or 0 at the top. */
  timeAbove: number;
  isFirstNew: boolean;
  isActive: boolean;
  isInThread: boolean;
  /** Whether this message is the target of the link that the user followed. */
  isTarget: boolean;
}

export const Row = memo(({ entry, before, timeAbove, isFirstNew, isActive, isInThread, isTarget }: RowProps): VNode => {
  const isNewDay = entry.time > 0 && dayNumber(timeAbove) !== dayNumber(entry.time);
  const isMessage = entry.event.kind === 'message';
  const isContinuation =
    isMessage &&
    !isNewDay &&
    !isFirstNew &&
    !entry.event.recovered &&
    !before?.event.recovered &&
    ![entry, before].some(row => copiedReply(row?.event.room, row?.text)) &&
    before?.event.kind === 'message' &&
    before.event.sender === entry.event.sender &&
    (isInThread || before.event.threadSeq === entry.event.threadSeq) &&
    // Each automatic message, such as an alert, has its own header and time. Imported messages are all automatic, and
    // share a header only with each other.
    (entry.event.imported
      ? before.event.imported?.source === entry.event.imported.source
      : !before.event.automatic && !entry.event.automatic) &&
    entry.time > 0 &&
    Math.floor(entry.time / GROUPING_MS) === Math.floor(before.time / GROUPING_MS);
  return (
    <>
      {isNewDay && (
        <h2 class="day">
          <span>{dayOf(entry.time)}</span>
        </h2>
      )}
      {isFirstNew && (
        <div class="new-line">
          <span>{t('new-messages')}</span>
        </div>
      )}
      {isMessage ? (
        <Message
          entry={entry}
          isContinuation={isContinuation}
          isActive={isActive}
          isInThread={isInThread}
          isTarget={isTarget}
        />
      ) : (
        <SystemLine entry={entry} isActive={isActive} isContinuation={!isNewDay && before?.event.kind !== 'message'} />
      )}
    </>
  );
});

interface MessageProps {
  entry: Entry;
  isContinuation: boolean;
  isActive: boolean;
  isInThread: boolean;
  isTarget: boolean;
}

function Message({ entry, isContinuation, isActive, isInThread, isTarget }: MessageProps): VNode {
  const { room = '', written, automatic, recovered, imported } = entry.event;
  const sender = authorOf(entry.event.sender);
  const mentioned = mentionedIn(entry.event);
  const isToMe = mentioned.some(({ isOwn }) => isOwn);
  const time = new Date(entry.time).toISOString();
  const extras = writingExtras.value;
  const copy = extras && !isInThread ? copiedReply(room, entry.text) : undefined;
  const { threadSeq } = copy ?? entry.event;
  return (
    <article
      class={`message ${isContinuation ? 'continued' : ''} ${isToMe ? 'to-me' : ''} ${isTarget ? 'sought' : ''}`}
      tabIndex={isActive ? 0 : -1}
      data-seq={entry.seq}
      aria-labelledby={`m${entry.seq}`}
    >
      {isInThread && entry.event.alsoInRoom && !entry.redacted && extras && <extras.AlsoInRoom room={room} />}
      {threadSeq && !isInThread && !isContinuation && extras && <extras.ThreadLink room={room} threadSeq={threadSeq} />}
      {isContinuation ? (
        <time class="aside" dateTime={time} aria-hidden="true">
          {timeOf(entry.time)}
        </time>
      ) : (
        <button
          type="button"
          class="face"
          tabIndex={-1}
          title={t('about-person', { name: nameOf(personOf(sender).value) })}
          onClick={() => (panel.value = { kind: 'person', id: sender })}
        >
          <Avatar id={sender} />
        </button>
      )}
      <div class="said" id={`m${entry.seq}`}>
        {isContinuation ? (
          <span class="unseen">
            <PersonName id={sender} />
          </span>
        ) : (
          <header>
            <strong>
              <PersonName id={sender} />
            </strong>
            <StatusEmoji id={sender} />
            <Outsider id={sender} /> {entry.time > 0 && <time dateTime={time}>{timeOf(entry.time)}</time>}{' '}
            {imported && <ImportMark event={entry.event} isButton />}
            {automatic && !imported && !personOf(sender).value?.bot && <small>{t('automatic')}</small>}
            {/* It was held for review, or recovered after a failover. */}
            {written && !imported && (
              <small>{t(recovered ? 'recovered-at' : 'written-at', { time: dayAndTimeOf(Date.parse(written)) })}</small>
            )}
          </header>
        )}
        <Body entry={copy ? { ...entry, text: copy.text } : entry} mentioned={mentioned} isTarget={isTarget} />
      </div>
      {!entry.redacted && extras && <extras.BelowMessage entry={entry} />}
      {entry.reactions.length > 0 && <Reactions entry={entry} />}
      {!isInThread && <Replies entry={entry} />}
      {!entry.redacted && <Tools entry={entry} isInThread={isInThread} />}
    </article>
  );
}

function Body({ entry, mentioned, isTarget }: { entry: Entry; mentioned: MentionTarget[]; isTarget: boolean }): VNode {
  if (entry.redacted) return <p class="deleted">{t('deleted')}</p>;
  if (entry.event.call) {
    // Take the call's participants from the room's history, because a thread's history does not list them.
    const { joined } = openedRoom(entry.event.room)?.find(entry.seq) ?? entry;
    return (
      <div class="text">
        <CallCard event={entry.event} joined={joined} />
      </div>
    );
  }
  const { files } = entry.event;
  const text = captionOf(entry.text, files);
  const content = text && <Text text={text} mentions={mentioned} />;
  const extras = writingExtras.value;
  return (
    <div class="text">
      {extras?.mayFold(entry) ? (
        <extras.Fold entry={entry} isTarget={isTarget}>
          {content}
        </extras.Fold>
      ) : (
        content
      )}
      {entry.edited > 0 ? (
        <button type="button" class="edited" tabIndex={-1} onClick={() => showVersions(entry)}>
          {t('edited')}
        </button>
      ) : (
        entry.event.imported?.edited && <span class="edited">{t('edited')}</span>
      )}
      {files && <Files event={entry.event} />}
    </div>
  );
}

function Reactions({ entry }: { entry: Entry }): VNode {
  const [pointedAt, pointAt] = useState('');
  const extras = writingExtras.value;
  const tip = `reactors${entry.seq}`;
  return (
    <ul class="reactions" aria-label={t('reactions')}>
      {entry.reactions.map(({ reaction, people, own }) => (
        <li key={reaction}>
          <button
            type="button"
            tabIndex={-1}
            aria-pressed={own}
            aria-describedby={pointedAt === reaction ? tip : undefined}
            onClick={() => (isWritable(entry.event.room) ? react(entry, reaction, own) : extras?.showReactors(entry))}
            onPointerEnter={({ pointerType }) => pointerType !== 'touch' && pointAt(reaction)}
            onPointerLeave={() => pointAt('')}
            onFocus={({ currentTarget }) => currentTarget.matches(':focus-visible') && pointAt(reaction)}
            onBlur={() => pointAt('')}
            onContextMenu={event => {
              // A long press shows who reacted, since touch screens have no hover.
              event.preventDefault();
              extras?.showReactors(entry);
            }}
          >
            <span>
              <EmojiOf text={reaction} />
            </span>{' '}
            {people}
          </button>
          {pointedAt === reaction && extras && <extras.ReactorsTip id={tip} entry={entry} reaction={reaction} />}
        </li>
      ))}
    </ul>
  );
}
