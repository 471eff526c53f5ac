// The chunk that is loaded when the user first sends or sees a file.
import { loadTranslations } from '../words.ts';

export { copiesOf } from './opened.ts';
export { Files } from './shown.tsx';
export { Tray } from './tray.tsx';
export { add, addUploaded, restore, setAutoSend } from './uploads.ts';

await loadTranslations(import.meta.glob<string>('./words/*.ftl', { query: '?raw', import: 'default' }));
