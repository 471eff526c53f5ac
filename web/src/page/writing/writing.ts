// What lazy.ts loads.
import '../../styles/writing.css';
import { learnWords } from '../words.ts';

export { AboveField } from './above-field.tsx';
export { Unacknowledged } from './acknowledge.tsx';
export { askAboutMentions } from './audience.tsx';
export { Coloured, CopyCode } from './code.tsx';
export { DraftsPage } from './drafts-page.tsx';
export { FormatBar, FormatButton, formatByKey } from './format.tsx';
export { SendOptions } from './later.tsx';
export { BelowMessage, MessageItems, UnsentNote } from './message.tsx';
export { pasteFormatted } from './paste.ts';
export { ReactorsTip, showReactors } from './reactors.tsx';
export { FollowRequests, requestAt } from './requests.ts';
export { RoomFiles } from './room-files.tsx';
export { Answers, NewReplyCount } from './threads.tsx';

await learnWords(import.meta.glob<string>('./words/*.ftl', { query: '?raw', import: 'default' }));
