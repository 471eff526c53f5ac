import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as settled } from 'node:timers/promises';
import { Calls } from '../../src/session/calls.ts';
import { Outbox } from '../../src/session/outbox.ts';
import type { Unsent } from '../../src/shared/messages.ts';

/** Sends a message to a router that refuses one method; returns what that was asked, and what the outbox has left. */
async function send(body: Unsent['body'], refuses = ''): Promise<{ asked: object[]; left: object[] }> {
  const asked: object[] = [];
  const calls = new Calls(
    ({ call: { id = '', method = '', body } = {} }) => {
      const { '@type': _type, requestId: _id, room: _room, ...fields } = body as Record<string, unknown>;
      const name = method.replace(/.*\//, '');
      const outcome = name === refuses ? { status: { code: 9 } } : { body: { '@type': '', commit: { seq: '7' } } };
      queueMicrotask(() => calls.onReply({ id, ...outcome }));
      return asked.push({ [name]: fields }) > 0;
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
  outbox.add({ id: '1', person: 'ann', room: 'r', method: 'MessageService/SendMessage', body, written: 0 });
  await settled();
  return { asked, left: outbox.list().map(({ body }) => body) };
}

test('a message asks to be confirmed once it is sent, and a refused request does not send it again', async () => {
  const [message, ask] = [
    { text: 'a', acknowledgeBy: 'Friday' },
    { seq: '7', due: 'Friday' },
  ];
  const asked = [{ SendMessage: { text: 'a' } }, { AskAcknowledgement: ask }];
  assert.deepEqual(await send(message), { asked, left: [] });
  assert.deepEqual(await send(message, 'AskAcknowledgement'), { asked, left: [ask] });
});

test('what replaces a scheduled message is sent only if that is taken back, and is kept otherwise', async () => {
  const [message, cancel] = [{ text: 'a', cancels: { seq: '3' } }, { CancelScheduled: { seq: '3' } }];
  assert.deepEqual(await send(message), { asked: [cancel, { SendMessage: { text: 'a' } }], left: [] });
  assert.deepEqual(await send(message, 'CancelScheduled'), { asked: [cancel], left: [message] });
});
