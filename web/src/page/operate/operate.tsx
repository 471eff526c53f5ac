// The pages for operators and contact approvers. Few users need them, so they form a chunk with its own translations.
import '../../styles/operate.css';
import { loadTranslations } from '../words.ts';

export { Contacts } from '../contacts/contacts.tsx';
export { Rules } from '../rules/rules.tsx';
export { Cluster } from './cluster.tsx';
export { People } from './people.tsx';
export { PendingPage } from './waits.tsx';

await loadTranslations(import.meta.glob<string>('./words/*.ftl', { query: '?raw', import: 'default' }));
await loadTranslations(import.meta.glob<string>('../rules/words/*.ftl', { query: '?raw', import: 'default' }));
await loadTranslations(import.meta.glob<string>('../busiest/words/*.ftl', { query: '?raw', import: 'default' }));
