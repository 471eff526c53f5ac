import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as settled } from 'node:timers/promises';
import { Calls } from '../../src/session/calls.ts';
import { Outbox } from '../../src/session/outbox.ts';
import type { Unsent } from '../../src/shared/messages.ts';

/**
 * Sends a message to a mock router that refuses one method. Returns the router's requests and the entries that remain
 * in the outbox.
 */
async function send(
  body: Unsent['body'],
  refusedMethod = '',
  written = Date.now(),
): Promise<{ requests: object[]; remaining: object[] }> {
  const requests: object[] = [];
  const calls = new Calls(
    ({ call: { id = '', method = '', body } = {} }) => {
      const { '@type': _type, requestId: _id, room: _room, ...fields } = body as Record<string, unknown>;
      const name = method.replace(/.*\//, '');
      const outcome =
        name === refusedMethod ? { status: { code: 9 } } : { body: { '@type': '', commit: { seq: '7' } } };
      queueMicrotask(() => calls.onReply({ id, ...outcome }));
      return requests.push({ [name]: fields }) > 0;
    },
    () => undefined,
  );
  calls.begin();
  const outbox = new Outbox(
    calls,
    () => 7,
    () => undefined,
    { acknowledged: async () => undefined, restore: () => undefined },
  );
  outbox.add({ id: '1', person: 'ann', room: 'r', method: 'MessageService/SendMessage', body, written });
  await settled();
  return { requests, remaining: outbox.list().map(({ body }) => body) };
}

test('a refused confirmation request does not resend its message', async () => {
  const [message, confirmation] = [
    { text: 'a', acknowledgeBy: 'Friday' },
    { seq: '7', due: 'Friday' },
  ];
  const requests = [{ SendMessage: { text: 'a' } }, { AskAcknowledgement: confirmation }];
  assert.deepEqual(await send(message), { requests, remaining: [] });
  assert.deepEqual(await send(message, 'AskAcknowledgement'), { requests, remaining: [confirmation] });
});

test('a scheduled message’s replacement is sent only if the cancellation succeeds', async () => {
  const [message, cancel] = [{ text: 'a', cancels: { seq: '3' } }, { CancelScheduled: { seq: '3' } }];
  assert.deepEqual(await send(message), { requests: [cancel, { SendMessage: { text: 'a' } }], remaining: [] });
  assert.deepEqual(await send(message, 'CancelScheduled'), { requests: [cancel], remaining: [message] });
});

test('a message that is older than 30 days stays in the outbox without being sent', async () => {
  const [message, day] = [{ text: 'a' }, 86_400_000];
  assert.deepEqual(await send(message, '', Date.now() - 29 * day), {
    requests: [{ SendMessage: message }],
    remaining: [],
  });
  assert.deepEqual(await send(message, '', Date.now() - 31 * day), { requests: [], remaining: [message] });
});
