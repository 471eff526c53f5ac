// The built-in slash commands. Each makes the same calls as the equivalent button.

import type { HookJson } from '../../gen/hansard/v1/hook_pb.ts';
import type { CommitJson, RoomJson } from '../../gen/hansard/v1/room_pb.ts';
import { parseReminder } from '../../model/reminder.ts';
import { notifyOf } from '../../model/sidebar.ts';
import { clusterNow } from '../../shared/clock.ts';
import { isDm, isNotes, mayInvite, type Room } from '../../shared/messages.ts';
import { mayCall, startingCall } from '../calls/lazy.ts';
import { addToDraft, type DraftContent, draftOf, dropDraft } from '../drafts.ts';
import { panel } from '../panel/open.ts';
import { showError } from '../room/actions.ts';
import type { Suggestion } from '../room/completion.tsx';
import { SEND } from '../room/sending.ts';
import { namesOf } from '../room/title.tsx';
import { navigate, route } from '../route.ts';
import { save } from '../saved.ts';
import { hasLevel3 } from '../server.ts';
import { link, me, refresh, request, roomOf } from '../session.ts';
import { setAvailability } from '../status-menu.tsx';
import { validationError } from '../ui/form-dialog.tsx';
import { stripBidi } from '../ui/name.ts';
import { showToast } from '../ui/toast.tsx';
import { t } from '../words.ts';
import { DialogForm, showDialog } from './dialogs.tsx';
import { withEmojiNamesReplaced } from './emoji-names.ts';
import { hookCommandsOf, loadWhileTyping } from './hook-commands.tsx';
import { inviteAll } from './invite.ts';
import { inviteesIn } from './short-names.tsx';
import { faultOfTime, whenOf } from './times.ts';

interface Invocation {
  room: Room;
  /** The text after the command's name. */
  rest: string;
  writing: DraftContent;
}

interface Command {
  name: string;
  isAvailable?: (room: Room) => boolean;
  /** Runs the command, and returns the text of the toast to show. */
  run?: (invocation: Invocation) => Promise<string>;
}

const COMMANDS: Command[] = [
  { name: 'remind', isAvailable: () => hasLevel3.peek(), run: remind },
  { name: 'call', isAvailable: mayCall, run: startCall },
  { name: 'invite', isAvailable: room => !room.peer && mayInvite(room), run: invite },
  { name: 'topic', isAvailable: room => !isDm(room), run: setTopic },
  { name: 'away', run: beAway },
  { name: 'back', run: comeBack },
  { name: 'mute', run: toggleMute },
  { name: 'leave', isAvailable: room => !room.peer && !isNotes(room), run: leave },
  // It has no `run`: `review` replaces it with the emoticon, and sends the text as a message.
  { name: 'shrug' },
];

function commandsOf(id: string): Command[] {
  const room = roomOf(id).peek();
  return COMMANDS.filter(({ isAvailable }) => room && (isAvailable?.(room) ?? true));
}

export const isBuiltInCommand = (word: string): boolean => COMMANDS.some(({ name }) => name === word);

/** Returns the commands that the room's owners have added, except those that a built-in command hides. */
export const addedCommandsOf = (room: string): HookJson[] =>
  hookCommandsOf(room).filter(({ command }) => !commandsOf(room).some(({ name }) => name === command));

/**
 * Returns command suggestions. A complete name has none, so that Enter runs the command. `onMore` is called when the
 * room's own commands have been loaded.
 */
export function commandSuggestions(room: string, before: string, onMore: () => void): Suggestion[] {
  const typed = before.toLowerCase();
  loadWhileTyping(room, typed, onMore);
  const all = [
    ...commandsOf(room).map(({ name }) => ({ name, hint: () => t('command-hint', { name }) })),
    ...addedCommandsOf(room).map(({ command = '', name = '' }) => ({
      name: command,
      hint: () => t('command-hook-hint', { name: stripBidi(name) }),
    })),
  ].filter(({ name }) => typed && `/${name}`.startsWith(typed));
  if (all.some(({ name }) => `/${name}` === typed)) return [];
  return all.map(({ name, hint }) => ({
    key: name,
    text: `/${name}`,
    from: 0,
    content: (
      <>
        <strong>/{name}</strong> <small>{hint()}</small>
      </>
    ),
  }));
}

/** Runs the command in a draft, and restores the draft if it fails. Returns whether the room supports the command. */
export function runCommand(id: string, draft: string, name: string, rest: string): boolean {
  const room = roomOf(id).peek();
  const run = commandsOf(id).find(command => command.name === name)?.run;
  if (!room || !run) return false;
  // Unlike a message, a pending command would not survive a reload.
  if (link.peek() === 'offline') {
    showToast(t('command-offline'));
    return true;
  }
  const writing = draftOf(draft);
  dropDraft(draft);
  run({ room, rest, writing }).then(showToast, (error: unknown) => {
    addToDraft(draft, writing);
    showError(error);
  });
  return true;
}

export function askAboutCommand(room: string, name: string, sendAsText: () => void): void {
  const names = [
    ...commandsOf(room).map(({ name }) => `/${name}`),
    ...addedCommandsOf(room).map(({ command }) => `/${command}`),
  ];
  showDialog(
    t('audience-title'),
    <DialogForm action={t('command-as-text')} submit={() => void sendAsText()}>
      <p>{t(names.includes(`/${name}`) ? 'command-alone' : 'command-unknown', { name })}</p>
      <small>{t('command-list', { names: names.join(', ') })}</small>
    </DialogForm>,
  );
}

const REMINDER_FAULTS = { unclear: 'command-remind-usage', past: 'choose-later', skipped: 'command-remind-skipped' };

async function remind({ rest }: Invocation): Promise<string> {
  const reminder = parseReminder(rest, clusterNow());
  if (typeof reminder === 'string') throw validationError(REMINDER_FAULTS[reminder]);
  const { what, time } = reminder;
  if (faultOfTime(time)) throw validationError('command-remind-time');
  const notes = await request<{ room: RoomJson }>('RoomService/OpenGroupTalk', { people: [me.peek()] });
  const room = notes.room.id ?? '';
  refresh();
  const { commit } = await request<{ commit: CommitJson }>(SEND, { room, text: await withEmojiNamesReplaced(what) });
  await save({ room, seq: commit.seq ?? '' }, new Date(time));
  return t('command-reminder-set', { when: whenOf(time) });
}

async function startCall({ room }: Invocation): Promise<string> {
  startingCall.value = room.id;
  return '';
}

async function invite({ room, rest, writing }: Invocation): Promise<string> {
  if (!rest) {
    panel.value = { kind: 'details' };
    return '';
  }
  const people = await inviteesIn(writing);
  if (!people.length) throw validationError('command-invite-usage');
  if (!(await inviteAll(room.id, people))) return '';
  const readsBack = room.historyShared || room.visibility === 'VISIBILITY_PUBLIC';
  return t(readsBack ? 'command-invited' : 'command-invited-from-now', { names: namesOf(people) });
}

async function setTopic({ room, rest }: Invocation): Promise<string> {
  if (!rest) throw validationError('command-topic-usage');
  await request('RoomService/SetRoomTopic', { room: room.id, topic: rest });
  return '';
}

async function beAway({ rest }: Invocation): Promise<string> {
  await setAvailability('AVAILABILITY_AWAY', { note: rest });
  return t('command-away');
}

async function comeBack(): Promise<string> {
  await setAvailability('AVAILABILITY_AVAILABLE');
  return t('command-back');
}

async function toggleMute({ room }: Invocation): Promise<string> {
  const isMuted = room.notify === 'ROOM_NOTIFY_NOTHING';
  const notify = isMuted ? notifyOf({ ...room, notify: 'ROOM_NOTIFY_UNSPECIFIED' }) : 'ROOM_NOTIFY_NOTHING';
  await request('RoomService/SetRoomNotify', { room: room.id, notify });
  refresh();
  return t(isMuted ? 'command-unmuted' : 'command-muted');
}

async function leave({ room, rest }: Invocation): Promise<string> {
  // With more text, this is probably a sentence about the command, or names another room.
  if (rest) throw validationError('command-leave-usage');
  const leaveNow = async (): Promise<undefined> => {
    await request('RoomService/LeaveRoom', { room: room.id });
    refresh();
    if (route()[1] === room.id) navigate('/');
  };
  if (room.visibility === 'VISIBILITY_PUBLIC') await leaveNow();
  else
    showDialog(
      t('leave'),
      <DialogForm action={t('leave')} submit={leaveNow}>
        <p>{t('command-leave-private')}</p>
      </DialogForm>,
    );
  return '';
}
