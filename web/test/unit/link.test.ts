import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Link } from '../../src/session/link.ts';

test('a session reconnects to the next router, and then returns to its home router', async () => {
  let dialled: (socket: Socket) => void = () => undefined;
  class Socket {
    onmessage?: (message: { data: string }) => void;
    onclose?: () => void;
    constructor(readonly address: string) {
      dialled(this);
    }
    close(): void {}
  }
  Object.assign(globalThis, { WebSocket: Socket });
  const nothing = (): void => undefined;
  const events = { up: nothing, frame: nothing, down: nothing, signedOut: nothing, halted: nothing };
  const link = new Link('home', 'test', async () => ({ token: 'token' }), events);
  const addresses: string[] = [];
  link.begin();
  for (const answers of [true, true, false, false, true, true]) {
    const socket = await new Promise<Socket>(resolve => {
      dialled = resolve;
    });
    addresses.push(socket.address);
    if (answers) socket.onmessage?.({ data: JSON.stringify({ welcome: { alternates: ['neighbour', 'far'] } }) });
    socket.onclose?.();
  }
  link.end();
  assert.deepEqual(addresses, ['home', 'neighbour', 'home', 'neighbour', 'far', 'home']);
});
