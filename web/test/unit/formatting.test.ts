import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  asBlock,
  linkTo,
  nextItem,
  type Replacement,
  type Selected,
  toggleLines,
  toggleMark,
} from '../../src/model/formatting.ts';
import { blocksOf, plainText } from '../../src/model/text.ts';

/** Applies a toolbar button to `text`, in which ‹ and › mark the selection. */
function press(text: string, button: (field: Selected) => Replacement | undefined): string {
  const value = text.replace(/[‹›]/g, '');
  const change = button({ value, selectionStart: text.indexOf('‹'), selectionEnd: text.indexOf('›') - 1 });
  return change ? value.slice(0, change.from) + change.text + value.slice(change.to) : value;
}

test('inline formatting toggles around whole words, line by line', () => {
  for (const [before, after] of Object.entries({
    'a‹ word ›here': 'a **word** here',
    'un‹believ›able': '**unbelievable**',
    'a wo‹›rd': 'a **word**',
    'now ‹›': 'now ****',
    'now **‹›**': 'now ',
    '**two words ‹›**': '**two words** ',
    '‹* one\n\n* two›': '* **one**\n\n* **two**',
    '**‹word›**': 'word',
    '‹**one**\n**two**›': 'one\ntwo',
  }))
    assert.equal(
      press(before, field => toggleMark(field, '**')),
      after,
    );
});

test('formatting any selection leaves no visible markup', () => {
  const text = 'Größe 42, bitte.\nSee (all) of plan.xlsx and/or it';
  for (const mark of ['**', '_', '~~', '`'])
    for (let from = 0; from < text.length; from++)
      for (let to = from + 1; to <= text.length; to++) {
        if (!text.slice(from, to).trim()) continue;
        const marked = press(`${text.slice(0, from)}‹${text.slice(from, to)}›${text.slice(to)}`, field =>
          toggleMark(field, mark),
        );
        assert.equal(plainText(marked), plainText(text), marked);
      }
});

test('lines that start with a number can become lists and quotes', () => {
  for (const kind of ['bullets', 'numbers', 'quote'] as const) {
    const text = press('3 ch‹airs\n5 de›sks', field => toggleLines(field, kind));
    assert.deepEqual(
      blocksOf(text).map(block => block.kind),
      [kind === 'quote' ? kind : 'list'],
    );
    assert.equal(press(`‹${text}›`, field => toggleLines(field, kind)).trim(), '3 chairs\n5 desks');
  }
  assert.equal(
    press('‹* a\n* b\n›c', field => toggleLines(field, 'numbers')),
    '1. a\n2. b\nc',
  );
  assert.equal(press('9. a‹›', nextItem), '9. a\n10. ');
  assert.equal(press('* a\n* ‹›', nextItem), '* a\n\n');
});

test('a code block gets its own lines, and brackets do not break a link', () => {
  const text = press('run ‹ls› now', field => asBlock(field, '```Bash\n', 'ls', '\n```'));
  assert.deepEqual(blocksOf(text)[1], { kind: 'code', text: 'ls', language: 'bash' });
  assert.equal(linkTo('https://example.com/a (1', 'plan [2'), '[plan 2](https://example.com/a%20%281)');
});
