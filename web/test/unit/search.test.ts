import assert from 'node:assert/strict';
import { test } from 'node:test';
import { isBlank, partialFilter, readQuery, requestOf, searchUrl, withPrefixTerms } from '../../src/model/search.ts';

const read = (address: string) => readQuery(new URLSearchParams(address.split('?')[1]));

test('a search round-trips through its URL, and invalid parameters are dropped', () => {
  const address =
    '/search?text=%22two+words%22+%26+more&from=a&from=b&in=c&since=2026-03-01&until=2026-03-31&to-me=&with-file=&best=';
  assert.equal(searchUrl(read(address)), address);
  assert.equal(searchUrl(read('/search?since=yesterday&other=1')), '/search');
  assert.ok(isBlank(read('/search?text=+&best=')));
  assert.ok(!isBlank(read('/search?in=c')));
});

test('the end date includes the whole day in local time', () => {
  const { after = '', before = '' } = requestOf(read('/search?since=2026-02-28&until=2026-02-28'));
  assert.deepEqual([new Date(after).getDate(), new Date(after).getHours()], [28, 0]);
  assert.deepEqual([new Date(before).getDate(), new Date(before).getHours()], [1, 0]);
});

test('a typed date uses the UTC offset in effect on that date', t => {
  const { TZ } = process.env;
  t.after(() => {
    if (TZ) process.env.TZ = TZ;
    else delete process.env.TZ;
  });
  process.env.TZ = 'Europe/Berlin';
  const offset = (text: string): unknown => requestOf(read(`/search?text=${text}`)).utcOffsetMinutes;
  assert.deepEqual([offset('offer+on:2026-07-01'), offset('after:2026-01')], [120, 60]);
});

test('a partial filter is split from the preceding words', () => {
  assert.deepEqual(partialFilter('two words from:an'), { filter: 'from', prefix: 'an', rest: 'two words' });
  assert.deepEqual(partialFilter('in:'), { filter: 'in', prefix: '', rest: '' });
  assert.equal(partialFilter('from:ann and more'), undefined);
  assert.equal(partialFilter('login:ann'), undefined);
});

test('plain words become prefix terms, except in quotes, filters, numbers and long queries', () => {
  assert.equal(withPrefixTerms('mockup "of the old" Straße'), 'mockup* "of the old" Straße*');
  for (const text of [
    'to plan* 4711 v1.2',
    'from:ann in:"the new site"',
    '„the very word“',
    '"left wide open',
    'word '.repeat(9),
  ])
    assert.equal(withPrefixTerms(text), text);
});
