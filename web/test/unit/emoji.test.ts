import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { type Emoji, findEmoji } from '../../src/model/emoji.ts';

test('thumbs up is the first suggestion for a prefix of “thumbs”', () => {
  for (const [language, word] of Object.entries({ de: 'daumen', en: 'thumbs' })) {
    const groups: { emoji: Emoji[] }[] = JSON.parse(readFileSync(`src/emoji/${language}.json`, 'utf8'));
    const all = groups.flatMap(({ emoji }) => emoji);
    for (const letters of [3, 4, 5, 6]) assert.match(findEmoji(all, word.slice(0, letters), 1)[0]?.[0] ?? '', /👍/);
  }
});
