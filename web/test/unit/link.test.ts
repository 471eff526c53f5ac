import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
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

test('an alternate that refuses the user’s zone is skipped, but the page’s own router signs them out', async () => {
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
  const seen: string[] = [];
  const events = { up: noop, frame: noop, down: noop, signedOut: () => seen.push('signed out'), halted: noop };
  new Link('dmz', 'test', async () => ({ token: 'token' }), events).begin();
  const details = [{ '@type': 'type.googleapis.com/google.rpc.ErrorInfo', reason: 'WRONG_ZONE' }];
  const refusal = { reconnect: { status: { code: 7, details } } };
  for (const frame of [{ welcome: { alternates: ['inside'] } }, refusal, refusal]) {
    const socket = await new Promise<Socket>(resolve => {
      onConnect = resolve;
    });
    seen.push(socket.address);
    socket.onmessage?.({ data: JSON.stringify(frame) });
    socket.onclose?.();
  }
  assert.deepEqual(seen, ['dmz', 'inside', 'dmz', 'signed out']);
});

/** Opens a session with a mock router, on a mock clock. */
async function openSession(t: TestContext) {
  t.mock.timers.enable({ apis: ['setTimeout'] });
  let now = 1e12;
  t.mock.method(Date, 'now', () => now);
  const seen = { pings: 0, drops: 0 };
  let socket: Socket | undefined;
  class Socket {
    onmessage?: (message: { data: string }) => void;
    constructor() {
      socket = this;
    }
    send(text: string): void {
      if (JSON.parse(text).ping) seen.pings++;
    }
    close(): void {}
  }
  Object.assign(globalThis, { WebSocket: Socket });
  const noop = (): void => undefined;
  const events = { up: noop, frame: noop, down: () => void seen.drops++, signedOut: noop, halted: noop };
  const link = new Link('home', 'test', async () => ({ token: 'token' }), events);
  const receive = (frame: object): void => socket?.onmessage?.({ data: JSON.stringify(frame) });
  /** Advances the clock without running timers. */
  const suspend = (seconds: number): void => {
    now += seconds * 1000;
  };
  const wait = (seconds: number): void => {
    for (let second = 0; second < seconds; second++) {
      suspend(1);
      t.mock.timers.tick(1000);
    }
  };
  const welcome = async (): Promise<void> => {
    wait(1);
    await new Promise(setImmediate);
    receive({ welcome: {} });
    assert.ok(link.isUp);
  };
  link.begin();
  await welcome();
  return { seen, receive, suspend, wait, welcome, call: (id: string) => link.send({ call: { id } }) };
}

test('a silent router is dropped 6 s after the first pending call', async t => {
  const { seen, wait, call } = await openSession(t);
  wait(10);
  call('1');
  wait(2);
  call('2');
  assert.deepEqual(seen, { pings: 0, drops: 0 });
  wait(3);
  assert.deepEqual(seen, { pings: 1, drops: 0 });
  wait(1);
  assert.deepEqual(seen, { pings: 1, drops: 1 });
});

test('a router that answers only one of two calls is dropped after 6 s of silence', async t => {
  const { seen, receive, wait, call } = await openSession(t);
  call('1');
  call('2');
  wait(2);
  receive({ reply: { id: '1' } });
  wait(5);
  assert.equal(seen.drops, 0);
  wait(1);
  assert.equal(seen.drops, 1);
});

test('a call that is answered in time causes no ping', async t => {
  const { seen, receive, wait, call } = await openSession(t);
  call('1');
  wait(2);
  receive({ reply: { id: '1' } });
  wait(17);
  assert.deepEqual(seen, { pings: 0, drops: 0 });
});

test('a call of the previous session causes no ping', async t => {
  const { seen, receive, wait, welcome, call } = await openSession(t);
  call('1');
  receive({ reconnect: { after: '0.1s', status: { code: 14 } } });
  await welcome();
  wait(17);
  assert.deepEqual(seen, { pings: 0, drops: 1 });
});

test('a busy router that answers pings keeps its session', async t => {
  const { seen, receive, wait, call } = await openSession(t);
  call('1');
  for (let round = 0; round < 20; round++) {
    wait(5);
    receive({ pong: {} });
  }
  assert.deepEqual(seen, { pings: 20, drops: 0 });
});

test('a timer that fires late repeats the ping before it drops the session', async t => {
  const { seen, suspend, wait, call } = await openSession(t);
  call('1');
  wait(3);
  suspend(20);
  wait(3);
  assert.deepEqual(seen, { pings: 2, drops: 0 });
  wait(3);
  assert.equal(seen.drops, 1);
});

test('a thin link is dropped only once for as long as it stays slow', async t => {
  const { seen, receive, wait, welcome, call } = await openSession(t);
  call('1');
  wait(6);
  await welcome();
  for (let round = 0; round < 30; round++) {
    call('2');
    wait(30);
    receive({ reply: { id: '2' } });
  }
  assert.equal(seen.drops, 1);
  for (let round = 0; round < 20; round++) {
    wait(18);
    receive({ pong: {} });
  }
  call('3');
  wait(6);
  assert.equal(seen.drops, 2);
});
