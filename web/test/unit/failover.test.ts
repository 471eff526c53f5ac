import assert from 'node:assert/strict';
import { test } from 'node:test';
import { confirmationId, lastContact, revokesAccess } from '../../src/model/offices.ts';
import { toKept } from '../../src/shared/provisional.ts';

test('the confirmation id matches that of the Rust SDK', () => {
  assert.equal(confirmationId('4294967338'), '000000000000c0f1000000010000002a');
});

test('the last contact with a site is that of its most recently reached node', () => {
  const nodes = ['a', 'a', 'b'].map((site, index) => ({ site, lastHeard: new Date(1000 * (index + 1)).toISOString() }));
  assert.equal(lastContact([...nodes, { site: 'a' }], 'a'), 2000);
  assert.equal(lastContact(nodes, 'c'), 0);
});

test('only requests that revoke access check for unreached offices', () => {
  assert.ok(revokesAccess('RoomService/RemoveMember', {}, {}));
  assert.ok(revokesAccess('AccountService/SetPersonActive', { active: false }, {}));
  assert.ok(revokesAccess('AccountService/ConfirmAct', {}, { act: { what: { endTokens: 'bob' } } }));
  assert.ok(!revokesAccess('AccountService/SetPersonActive', { active: true }, {}));
  assert.ok(!revokesAccess('AccountService/ConfirmAct', {}, { act: { rescue: {} } }));
  assert.ok(!revokesAccess('MessageService/MarkRead', {}, {}));
});

test('final acks and scheduled messages are not kept for resending', () => {
  const sent = {
    id: '1',
    person: 'ann',
    room: 'r',
    method: 'MessageService/SendMessage',
    body: {},
    written: Date.now(),
  };
  const commit = { seq: '5', provisional: true };
  assert.equal(toKept(sent, commit)?.seq, 5);
  assert.equal(toKept(sent, { seq: '5' }), undefined);
  assert.equal(toKept({ ...sent, method: 'MessageService/ScheduleMessage' }, commit), undefined);
});
