// The chunk with the pages and dialogs that are loaded on first use.
import { loadTranslations } from './words.ts';

export { AbsenceDialog } from './absence-dialog.tsx';
export { Browse } from './browse.tsx';
export { BlockedDialog } from './contacts/blocked-dialog.tsx';
export { Inbox } from './inbox.tsx';
export { Join } from './join.tsx';
export { NewRoom } from './new-room.tsx';
export { Notice } from './notice.tsx';
export { OrganiseDialog } from './organise/dialogs.tsx';
export { Details } from './panel/details.tsx';
export { PersonCard } from './panel/person.tsx';
export { Pins } from './panel/pins.tsx';
export { Versions } from './panel/versions.tsx';
export { QuestionDialog } from './question-dialog.tsx';
export { UnknownRoom } from './room/unknown-room.tsx';
export { RemindDialog, SavedPage } from './saved-page.tsx';
export { Search } from './search/search.tsx';
export { Settings } from './settings/settings.tsx';
export { ShortcutsDialog } from './shortcuts-dialog.tsx';
export { Welcome } from './welcome.tsx';

await loadTranslations(import.meta.glob<string>('./more/words/*.ftl', { query: '?raw', import: 'default' }));
