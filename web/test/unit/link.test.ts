import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Link } from '../../src/session/link.ts';

test('a session reconnects to the next router, and then returns to its home router', async () => {
  let onConnect: (socket: Socket) => void = () => undefined;
  class Socket {
    onmessage?: (message: { data: string }) => void;
    onclose?: () => void;
    constructor(readonly address: string) {
      onConnect(this);
    }
    close(): void {}
  }
  Object.assign(globalThis, { WebSocket: Socket });
  const noop = (): void => undefined;
  const events = { up: noop, frame: noop, down: noop, signedOut: noop, halted: noop };
  const link = new Link('home', 'test', async () => ({ token: 'token' }), events);
  const addresses: string[] = [];
  link.begin();
  for (const isReachable of [true, true, false, false, true, true]) {
    const socket = await new Promise<Socket>(resolve => {
      onConnect = resolve;
    });
    addresses.push(socket.address);
    if (isReachable) socket.onmessage?.({ data: JSON.stringify({ welcome: { alternates: ['neighbour', 'far'] } }) });
    socket.onclose?.();
  }
  link.end();
  assert.deepEqual(addresses, ['home', 'neighbour', 'home', 'neighbour', 'far', 'home']);
});
