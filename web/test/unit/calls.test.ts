// Promise members-only.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Calls } from '../../src/session/calls.ts';
import { Refused } from '../../src/session/fault.ts';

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
