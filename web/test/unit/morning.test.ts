import assert from 'node:assert/strict';
import { test } from 'node:test';
import { nextMorningIn } from '../../src/model/morning.ts';

test('the next morning is 9:00 local time on the next working day', () => {
  for (const [zone, now, expected] of [
    ['Asia/Kolkata', '2026-03-03T22:00Z', '2026-03-04T03:30Z'],
    ['America/Denver', '2026-03-04T02:00Z', '2026-03-04T16:00Z'],
    // Daylight saving time starts on the Sunday in between.
    ['America/Denver', '2026-03-06T17:00Z', '2026-03-09T15:00Z'],
    ['Pacific/Auckland', '2026-03-08T10:00Z', '2026-03-08T20:00Z'],
    ['UTC', '2026-03-04T09:00Z', '2026-03-05T09:00Z'],
  ] as const)
    assert.equal(nextMorningIn(zone, Date.parse(now)), Date.parse(expected), `${zone} ${now}`);
  assert.equal(nextMorningIn('Moon/Base', 0), undefined);
});
