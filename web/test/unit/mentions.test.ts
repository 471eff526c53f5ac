import assert from 'node:assert/strict';
import { test } from 'node:test';
import { matches } from '../../src/model/find.ts';
import {
  completes,
  findMentions,
  type MentionTarget,
  mentionedIds,
  movePicked,
  wordBefore,
} from '../../src/model/mentions.ts';

const people: MentionTarget[] = [
  { id: 'a', name: 'Ann' },
  { id: 'b', name: 'Ann Miller' },
  { id: 'c', name: 'Çağla' },
];
const mentionsIn = (text: string) =>
  findMentions(text, people).map(({ from, to, named }) => [text.slice(from, to), named.id]);

test('a mention matches the longest name that ends at a word boundary', () => {
  assert.deepEqual(mentionsIn('@Ann Miller, @ann and (@Çağla)!'), [
    ['@Ann Miller', 'b'],
    ['@ann', 'a'],
    ['@Çağla', 'c'],
  ]);
  assert.deepEqual(mentionsIn('ann@ann.example @Annabel @unknown @'), []);
});

test('mentions are found after letters that lengthen in lower case, and in CJK text', () => {
  assert.deepEqual(mentionsIn('İyi günler @Ann Miller'), [['@Ann Miller', 'b']]);
  assert.deepEqual(mentionsIn('会议@Ann Miller明天'), [['@Ann Miller', 'b']]);
  assert.deepEqual(mentionsIn('@Ann에게'), [['@Ann', 'a']]);
});

test('the selected namesake stays mentioned when the text is edited', () => {
  const namesakes = [
    { id: '1', name: 'Ann Smith' },
    { id: '2', name: 'Ann Smith' },
    { id: '3', name: 'Bob' },
  ];
  const text = 'ask @Ann Smith and @Bob';
  const chosen = [{ id: '2', from: 4, to: 14 }];
  assert.deepEqual([...mentionedIds(text, namesakes, chosen)], ['2', '3']);
  assert.deepEqual([...mentionedIds(text, namesakes, [])], ['1', '2', '3'], 'a typed name matches both namesakes');
  const longer = `please ${text}`;
  const moved = movePicked(chosen, text, longer);
  assert.deepEqual(moved, [{ id: '2', from: 11, to: 21 }]);
  assert.deepEqual(movePicked(moved, longer, longer.replace('Smith', 'Smythe')), []);
  assert.deepEqual(movePicked(moved, longer, `${longer}!`), moved);
});

test('the mention or emoji prefix before the cursor is detected', () => {
  assert.deepEqual(wordBefore('hello @an there', 9), { mark: '@', word: 'an', from: 6 });
  assert.deepEqual(wordBefore(':smi', 4), { mark: ':', word: 'smi', from: 0 });
  assert.deepEqual(wordBefore('会议@王', 4), { mark: '@', word: '王', from: 2 });
  assert.deepEqual(wordBefore('@हिन्दी', 7), { mark: '@', word: 'हिन्दी', from: 0 });
  assert.equal(wordBefore('at 10:30', 8), undefined);
  assert.equal(wordBefore('mail@example', 12), undefined);
});

test('name matching ignores accents and accepts transliterated umlauts', () => {
  for (const word of ['José', 'jose', 'Muller', 'Müller', 'mueller', 'jose m'])
    assert.ok(matches('José Müller', word), word);
  assert.ok(matches('Weiß', 'weiss'));
  assert.ok(!matches('José Müller', 'ose'));
});

test('completion spans the spaces in a name, but not the following sentence', () => {
  assert.deepEqual(wordBefore('hi @ann m', 9), { mark: '@', word: 'ann m', from: 3 });
  for (const text of ['meet @ noon', '@ann\nm', '@ann, m', ':smi le', '@ann can you do it'])
    assert.equal(wordBefore(text, text.length), undefined, text);
  for (const typed of ['mil', 'ann ', 'ann m']) assert.ok(completes('Ann Miller', typed), typed);
  for (const typed of ['ann a', 'Ann Miller ', 'ann more']) assert.ok(!completes('Ann Miller', typed), typed);
});

test('names in code are not mentions', () => {
  assert.deepEqual([...mentionedIds('`@Ann`\n```\n@Ann Miller\n```\n@Çağla', people, [])], ['c']);
});
