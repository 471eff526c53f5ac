// The public API. In Node.js, `node.ts` replaces `connect`.
import { Client, type ConnectOptions } from './client.js';
import { dialStandard } from './socket.js';

export { type BotOptions, type Handler, type Message, type ReplyOptions, runBot } from './bot.js';
export type { Method } from './calls.js';
export type { CallOptions, Client, ConnectOptions, Receipt, SendOptions } from './client.js';
export { type ErrorKind, HansardError } from './errors.js';
export type { Follow } from './follows.js';
export type { Event, Gap } from './gen/hansard/v1/event_pb.js';
export type { Room } from './gen/hansard/v1/room_pb.js';
export { newRequestId, replyId, type Seq } from './ids.js';
export type { Token } from './link.js';
export type { ServerFrame } from './session.js';

/** Opens a session, and resolves with a client that reconnects until it is closed. */
export function connect(options: ConnectOptions): Promise<Client> {
  return Client.open(options, dialStandard);
}
