// Extracts the emoji picker's data from the large emojibase-data package. Run `npm run emoji` after updating it.
import { readFileSync, writeFileSync } from 'node:fs';

const LANGUAGES = ['en', 'de'];
/** Newer emoji are rendered as boxes on many machines. */
const MAX_VERSION = 15.1;
/** Regional indicator letters and skin tone modifiers are not offered in the picker. */
const EXCLUDED_GROUPS = new Set([undefined, 2]);
/** The shortcodes that most other messengers use. They are the same in all languages. */
const shortcodes = JSON.parse(readFileSync('node_modules/emojibase-data/en/shortcodes/iamcal.json', 'utf8'));

/**
 * Reactions are compared byte by byte, so an emoji's spelling must never change. Stored reactions have a variation
 * selector after every character that also has a text form.
 */
const spelling = ({ emoji, text }) => (text && !emoji.includes('\ufe0f') ? `${emoji}\ufe0f` : emoji);

for (const language of LANGUAGES) {
  const read = name => JSON.parse(readFileSync(`node_modules/emojibase-data/${language}/${name}.json`, 'utf8'));
  const groups = new Map();
  for (const { group, order, version, unicode, hexcode, label, tags = [] } of read('data')
    .map(emoji => ({ ...emoji, unicode: spelling(emoji) }))
    .sort((a, b) => a.order - b.order)) {
    if (EXCLUDED_GROUPS.has(group) || order === undefined || version > MAX_VERSION) continue;
    const names = [shortcodes[hexcode] ?? []].flat().map(name => `:${name}`);
    const words = [...names, ...tags.filter(tag => !label.includes(tag))].join(' ');
    groups.set(group, [...(groups.get(group) ?? []), [unicode, label.toLowerCase(), words.toLowerCase()]]);
  }
  const all = [...groups.values()].map(emoji => ({ icon: emoji[0][0], emoji }));
  writeFileSync(`src/emoji/${language}.json`, `${JSON.stringify(all)}\n`);
}
