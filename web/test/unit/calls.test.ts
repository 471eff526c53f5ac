// Promise members-only.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Calls } from '../../src/session/calls.ts';
import { isHistoryUnavailable, Refused } from '../../src/session/fault.ts';
import { TOO_OLD } from '../../src/shared/request-age.ts';

test('refuseAll cancels a user’s queued, in-flight and retrying calls', async t => {
  t.mock.timers.enable({ apis: ['setTimeout'] });
  const sentMethods: (string | undefined)[] = [];
  const calls = new Calls(
    ({ call }) => sentMethods.push(call?.method) > 0,
    () => undefined,
  );
  calls.begin();
  const requests = ['A/Refused', 'A/UnderWay'].map(method => calls.call(method, {}));
  calls.onReply({ id: '1', status: { code: 14, message: 'no leader' } });
  calls.pause();
  requests.push(calls.call('A/Waiting', {}));
  calls.refuseAll({ code: 16, reason: 'TOKEN_MISSING', message: '' });
  for (const call of requests) await assert.rejects(call, Refused);
  calls.begin();
  t.mock.timers.tick(5000);
  assert.deepEqual(sentMethods, ['hansard.v1.A/Refused', 'hansard.v1.A/UnderWay']);
});

test('an unstored refusal is final, unless an earlier attempt of a change may be committed', async t => {
  t.mock.timers.enable({ apis: ['setTimeout'] });
  let id = '';
  const calls = new Calls(
    ({ call }) => {
      id = call?.id ?? '';
      return true;
    },
    () => undefined,
  );
  const fail = (code: number, reason: string) => {
    const info = { '@type': 'google.rpc.ErrorInfo', reason };
    calls.onReply({ id, status: { code, details: [info] } });
    t.mock.timers.tick(3000);
  };
  const hasCode = (code: number) => (error: unknown) => error instanceof Refused && error.fault.code === code;
  calls.begin();

  const first = calls.call('A/Change', { requestId: 'a' });
  fail(9, 'LEVEL_TOO_LOW');
  await assert.rejects(first, hasCode(9));

  const read = calls.call('A/Read', {});
  fail(14, 'OUTCOME_UNKNOWN');
  fail(9, 'LEVEL_TOO_LOW');
  await assert.rejects(read, hasCode(9));

  const committed = calls.call('A/Change', { requestId: 'b' });
  fail(14, 'OUTCOME_UNKNOWN');
  fail(9, 'LEVEL_TOO_LOW');
  calls.onReply({ id });
  assert.deepEqual(await committed, {});

  const unknown = calls.call('A/Change', { requestId: 'c' });
  calls.pause();
  calls.begin();
  for (let attempt = 0; attempt <= 12; attempt++) fail(8, 'TOO_MANY_TODAY');
  await assert.rejects(unknown, hasCode(14));
});

test('a call that needs unavailable history fails at once', async () => {
  const calls = new Calls(
    () => true,
    () => undefined,
  );
  calls.begin();
  const requests = [calls.call('A/Read', {}), calls.call('A/Change', { requestId: '1' })];
  const details = [{ '@type': '', reason: 'HISTORY_UNAVAILABLE', retryDelay: '1s' }];
  for (const id of ['1', '2']) calls.onReply({ id, status: { code: 8, details } });
  for (const call of requests) await assert.rejects(call, isHistoryUnavailable);
});

test('a change is not retried after a disconnection of over 30 days', async t => {
  t.mock.timers.enable({ apis: ['Date'] });
  const sentMethods: (string | undefined)[] = [];
  const calls = new Calls(
    ({ call }) => sentMethods.push(call?.method) > 0,
    () => undefined,
  );
  calls.begin();
  const change = calls.call('A/Change', { requestId: '1' });
  void calls.call('A/Read', {});
  calls.pause();
  t.mock.timers.tick(31 * 86_400_000);
  calls.begin();
  await assert.rejects(change, { fault: TOO_OLD });
  assert.deepEqual(sentMethods, ['hansard.v1.A/Change', 'hansard.v1.A/Read', 'hansard.v1.A/Read']);
});
