// Loads the strings for guests and for room access requests, which several chunks show.
import { loadTranslations } from '../words.ts';

await loadTranslations(import.meta.glob<string>('./words/*.ftl', { query: '?raw', import: 'default' }));
