import assert from 'node:assert/strict';
import { test } from 'node:test';
import { absenceAt } from '../../src/model/absence.ts';

test('an absence applies between its start and end, or always if it has no times', () => {
  const leave = { from: '2027-02-01T00:00:00Z', until: '2027-03-01T00:00:00Z' };
  const active = ['2027-01-31', '2027-02-01', '2027-03-01'].map(day => absenceAt(leave, Date.parse(day)));
  assert.deepEqual(active, [undefined, leave, undefined]);
  assert.deepEqual(absenceAt({ note: 'at sea' }, 1), { note: 'at sea' });
});
