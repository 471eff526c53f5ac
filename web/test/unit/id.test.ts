import assert from 'node:assert/strict';
import { test } from 'node:test';
import { generateId } from '../../src/shared/id.ts';

test('ids sort by time, and are unique within a millisecond', () => {
  const ids = [-1, 9, 16, Date.now()].map(now => generateId(now));
  assert.deepEqual([...ids].sort(), ids);
  for (const id of ids) assert.match(id, /^[0-9a-f]{32}$/);
  assert.notEqual(generateId(9), generateId(9));
});
