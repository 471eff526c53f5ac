// The entry point of the writing tools' chunk, which lazy.ts loads.
import '../../styles/pages.css';
import '../../styles/writing.css';
import './background-sync.ts';
import { loadTranslations } from '../words.ts';

export { findPeople } from '../directory.ts';
export { PaletteDialog } from '../palette-dialog.tsx';
export { ThreadResizer } from '../panel/resizer.tsx';
export { RemoveDialog } from '../room/remove-dialog.tsx';
export { OutOfSight } from '../sidebar/out-of-sight.tsx';
export { EmojiPicker } from '../ui/emoji-picker.tsx';
export { AboveField } from './above-field.tsx';
export { Unacknowledged } from './acknowledge.tsx';
export { Arrivals } from './arrivals.tsx';
export { Coloured, CopyCode } from './code.tsx';
export { commandSuggestions, isBuiltInCommand } from './commands.tsx';
export { DraftSettings } from './draft-notes.tsx';
export { DraftsPage } from './drafts-page.tsx';
export { Fold, mayFold } from './fold.tsx';
export { FollowBar } from './follow.tsx';
export { FormatBar, FormatButton, formatByKey } from './format.tsx';
export { GroupEvent } from './group-event.tsx';
export { HookEvent } from './hook-event.tsx';
export { ImportedEvent, ImportMark } from './imported.tsx';
export { changeRefused, SendOptions } from './later.tsx';
export { BelowMessage, UnsentNote } from './message.tsx';
export { MessageMenu } from './message-menu.tsx';
export { notifyIfWanted } from './notify-message.ts';
export { pasteFormatted } from './paste.ts';
export { withQuoteSource } from './quote-source.tsx';
export { ReactorsTip, showReactors } from './reactors.tsx';
export { FollowRequests, requestAt } from './requests.ts';
export { review } from './review.tsx';
export { RoomFiles } from './room-files.tsx';
export { roomSuggestions } from './room-suggestions.tsx';
export { AlsoInRoom, AlsoToRoom, InReplyTo, NewReplies, NewReplyCount, ThreadLink } from './threads.tsx';

await loadTranslations(import.meta.glob<string>('./words/*.ftl', { query: '?raw', import: 'default' }));
