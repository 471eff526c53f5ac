// A scripted router, for the responses that a real cluster cannot be made to give on demand.
import assert from 'node:assert/strict';
import { on, once } from 'node:events';
import type { AddressInfo } from 'node:net';
import type { TestContext } from 'node:test';
import { create, type DescMessage, fromBinary, type MessageInitShape, toBinary } from '@bufbuild/protobuf';
import { anyPack, durationFromMs } from '@bufbuild/protobuf/wkt';
import { type WebSocket, WebSocketServer } from 'ws';
import { ErrorInfoSchema, RetryInfoSchema } from '../src/gen/google/rpc/error_details_pb.js';
import { type Status, StatusSchema } from '../src/gen/google/rpc/status_pb.js';
import * as v1 from '../src/gen/index.js';
import { type Client, connect, type NodeConnectOptions } from '../src/node.js';

export const ROOM = '1'.repeat(32);
export const SELF = 'a'.repeat(32);
export const OTHER = 'b'.repeat(32);

type Request = v1.ConnectRequest['frame'];
type Payload<Case> = Extract<Request, { case: Case }>['value'];
type WelcomeInit = MessageInitShape<typeof v1.WelcomeSchema>;

export function status(code: number, reason: string, retryMs?: number): Status {
  const details = [anyPack(ErrorInfoSchema, create(ErrorInfoSchema, { reason, domain: 'hansard' }))];
  if (retryMs !== undefined) {
    details.push(anyPack(RetryInfoSchema, create(RetryInfoSchema, { retryDelay: durationFromMs(retryMs) })));
  }
  return create(StatusSchema, { code, message: 'scripted', details });
}

/** The router's end of one connection. */
export class Peer {
  readonly #messages: AsyncIterator<Uint8Array[]>;

  constructor(readonly socket: WebSocket) {
    this.#messages = on(socket, 'message');
  }

  async next(): Promise<Request> {
    const { value } = await this.#messages.next();
    return fromBinary(v1.ConnectRequestSchema, value[0]).frame;
  }

  /** Returns the next frame other than a ping, which must have this type. */
  async expect<Case extends Request['case']>(type: Case): Promise<Payload<Case>> {
    const frame = await this.next();
    if (frame.case === 'ping' && type !== 'ping') return this.expect(type);
    assert.equal(frame.case, type);
    return frame.value as Payload<Case>;
  }

  /** Expects a call of this method, and returns its request with functions that respond to it. */
  async expectCall<Input extends DescMessage, Output extends DescMessage>(method: { input: Input; output: Output }) {
    const { id, body } = await this.expect('call');
    assert.equal(body?.typeUrl, `type.googleapis.com/${method.input.typeName}`);
    const reply = (outcome: v1.Reply['outcome']) => this.send({ case: 'reply', value: { id, outcome } });
    return {
      request: fromBinary(method.input, body.value),
      succeed: (response: MessageInitShape<Output>) =>
        reply({ case: 'body', value: anyPack(method.output, create(method.output, response)) }),
      fail: (value: Status) => reply({ case: 'status', value }),
    };
  }

  send(frame: MessageInitShape<typeof v1.ConnectResponseSchema>['frame']): void {
    this.socket.send(toBinary(v1.ConnectResponseSchema, create(v1.ConnectResponseSchema, { frame })));
  }

  event(seq: number, fields: Partial<Pick<v1.Event, 'kind' | 'sender' | 'text' | 'threadSeq'>> = {}): void {
    const value = { room: ROOM, seq: BigInt(seq), kind: 'message', sender: OTHER, text: 'hello', ...fields };
    this.send({ case: 'event', value });
  }

  /** Expects `hello`, opens the session, and returns the token. */
  async welcome(fields: WelcomeInit = {}): Promise<string> {
    const { token } = await this.expect('hello');
    const value = create(v1.WelcomeSchema, fields);
    value.person ||= SELF;
    value.pingInterval ??= durationFromMs(20_000);
    this.send({ case: 'welcome', value });
    return token;
  }

  async refuseHello(status: Status): Promise<void> {
    await this.expect('hello');
    this.send({ case: 'reconnect', value: { status } });
  }
}

export interface Router {
  url: string;
  accept(): Promise<Peer>;
}

export async function listen(t: TestContext): Promise<Router> {
  const server = new WebSocketServer({ host: '127.0.0.1', port: 0, path: '/v1/connect' });
  server.on('connection', socket => server.emit('peer', new Peer(socket)));
  const peers = on(server, 'peer');
  await once(server, 'listening');
  t.after(() => {
    for (const socket of server.clients) socket.terminate();
    server.close();
  });
  return {
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    accept: async () => (await peers.next()).value?.[0],
  };
}

/** Starts a router, and connects a client to it. */
export async function session(
  t: TestContext,
  options: NodeConnectOptions = {},
  welcome: WelcomeInit = {},
): Promise<{ router: Router; peer: Peer; client: Client }> {
  const router = await listen(t);
  const connecting = connect({ url: router.url, token: 'token', ...options });
  const peer = await router.accept();
  await peer.welcome(welcome);
  const client = await connecting;
  t.after(() => client.close());
  return { router, peer, client };
}

/** Resolves once the client has processed all earlier frames. Fails if it has sent a frame that was not expected. */
export async function roundTrip(client: Client, peer: Peer): Promise<void> {
  await new Promise<void>(resolve => {
    const remove = client.onFrame(frame => {
      if (frame.case !== 'pong') return;
      remove();
      resolve();
    });
    peer.send({ case: 'pong', value: {} });
  });
  const called = client.call(v1.RoomService.method.getRoom, {});
  (await peer.expectCall(v1.RoomService.method.getRoom)).succeed({});
  await called;
}
