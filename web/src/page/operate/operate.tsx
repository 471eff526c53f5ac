// The pages for operators and contact approvers. Few users need them, so they form a chunk with its own translations.
import '../../styles/operate.css';
import { learnWords } from '../words.ts';

export { Contacts } from '../contacts/contacts.tsx';
export { Rules } from '../rules/rules.tsx';
export { Cluster } from './cluster.tsx';
export { People } from './people.tsx';
export { Waits } from './waits.tsx';

await learnWords(import.meta.glob<string>('./words/*.ftl', { query: '?raw', import: 'default' }));
await learnWords(import.meta.glob<string>('../rules/words/*.ftl', { query: '?raw', import: 'default' }));
await learnWords(import.meta.glob<string>('../busiest/words/*.ftl', { query: '?raw', import: 'default' }));
