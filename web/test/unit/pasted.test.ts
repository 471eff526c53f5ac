import assert from 'node:assert/strict';
import { test } from 'node:test';
import { withMarks } from '../../src/model/pasted.ts';

test('pasting keeps links and bold text', () => {
  const cases: [text: string, html: string, expected: string][] = [
    [
      'See the plan, it is due',
      '<p>See <a href="https://example.com/?a=1&amp;b=2">the <i>plan</i></a>, it is <strong>due</strong></p>',
      'See [the plan](https://example.com/?a=1&b=2), it is **due**',
    ],
    ['not now, not ever', 'not now, <B>not</B> ever', 'not now, **not** ever'],
    [
      'all of this',
      '<b style="font-weight:normal"><span style="font-weight:400">all </span><span style="font-weight:700">of</span> this</b>',
      'all **of** this',
    ],
    ['Site\tSum\nDenver\t800', '<td><b>Site</b><td>Sum<tr><td>Denver<td>800', '**Site**\tSum\nDenver\t800'],
  ];
  for (const [text, html, expected] of cases) assert.equal(withMarks(text, html), expected);
});

test('text is pasted unchanged if markup would alter its meaning', () => {
  const cases: [text: string, html: string][] = [
    ['unbelievable', 'un<b>believ</b>able'],
    ['https://example.com/a', '<a href="https://example.com/a">https://example.com/a</a>'],
    ['press', '<a href="javascript:alert(1)">press</a>'],
    ['other words', '<b>not in the text</b>'],
    ['never closed', '<b>never closed'],
    ['return 1', '<div style="font-family: Menlo, monospace"><b>return</b> 1</div>'],
    ['no markup', ''],
  ];
  for (const [text, html] of cases) assert.equal(withMarks(text, html), text);
});
