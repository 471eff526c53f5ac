// The chunk that is loaded when the user first sends or sees a file.
import { learnWords } from '../words.ts';

export { copiesOf } from './opened.ts';
export { Files } from './shown.tsx';
export { Tray } from './tray.tsx';
export { add, addSent, go, restore } from './uploads.ts';

await learnWords(import.meta.glob<string>('./words/*.ftl', { query: '?raw', import: 'default' }));
