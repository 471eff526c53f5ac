import assert from 'node:assert/strict';
import { test } from 'node:test';
import { withNames, withoutRepeats } from '../../src/model/audit-events.ts';

test('one audited access to several shards is merged into one row', () => {
  const auditEvent = (index: number, kind: string, second: number) => {
    return { index: String(index), kind, what: 'rooms in scope', time: `2026-03-01T10:00:${second}Z` };
  };
  const accesses = [
    auditEvent(5, 'auditor_read', 41),
    auditEvent(4, 'auditor_read', 40),
    auditEvent(3, 'auditor_read', 20),
  ];
  const rows = withoutRepeats([...accesses, auditEvent(2, 'erased', 10), auditEvent(1, 'erased', 10)]);
  assert.equal(rows.map(({ index }) => index).join(), '5,3,2,1');
});

test('audit events show user names, and long retention periods in days', () => {
  const id = 'a'.repeat(32);
  const format = (what: string): string => withNames(what, () => 'Ann');
  assert.equal(format(`locked out ${id}`), 'locked out Ann');
  assert.equal(format(`room ${id}, 220752000 s`), `room ${id}, 2555 days`);
  assert.equal(format('everything, 60 s'), 'everything, 60 s');
});
