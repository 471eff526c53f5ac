import assert from 'node:assert/strict';
import { test } from 'node:test';
import { applyReplacements, hasName, roomLinksIn, shortNamesIn } from '../../src/model/typed-names.ts';

test('short names are found in prose, and not in code, addresses, quotes or full names', () => {
  const words = (text: string) => shortNamesIn({ text }, [{ id: 'a', name: 'Ann Lee' }]).map(({ word }) => word);
  assert.deepEqual(words('@bob, @Ann Lee (@j.doe) and **@José**.'), ['bob', 'j.doe', 'José']);
  assert.deepEqual(words('a@b.com `@x` @types/node @Test(1) @5pm https://a.example/@b\n> [A](/x):\n> @bob'), []);
});

test('a user matches whole words of their name, or their handle', () => {
  const person = { name: 'José van Dam', email: 'jvd@example.com' };
  assert.deepEqual(
    ['jose', 'DAM', 'jvd', 'jo', 'example'].filter(word => hasName(person, word)),
    ['jose', 'DAM', 'jvd'],
  );
});

test('a room name is linked once by longest match, and selected mentions are kept', () => {
  const rooms = [
    { id: 'a', name: 'ops' },
    { id: 'b', name: 'ops berlin' },
  ];
  const text = '#Ops Berlin @Ann #ops. `#ops` #ops-old a#ops #4';
  const linked = applyReplacements({ text, chosen: [{ id: 'ann', from: 12, to: 16 }] }, roomLinksIn(text, rooms));
  assert.equal(linked.text, '[#ops berlin](/rooms/b) @Ann [#ops](/rooms/a). `#ops` #ops-old a#ops #4');
  assert.deepEqual(
    linked.chosen?.map(({ from, to }) => linked.text.slice(from, to)),
    ['@Ann'],
  );
  assert.deepEqual(roomLinksIn(linked.text, rooms), []);
});
