// The transport below a session, which differs between Node.js and browsers.
import { HansardError } from './errors.js';

export const SUBPROTOCOL = 'hansard.v1.proto';

export interface SocketEvents {
  open(): void;
  message(bytes: Uint8Array): void;
  /** The connection has ended or could not be established. May be called more than once. */
  close(cause: string): void;
}

export interface Socket {
  send(bytes: Uint8Array<ArrayBuffer>): void;
  close(): void;
}

export type Dial = (url: string, events: SocketEvents) => Socket;

/** Dials with the standard `WebSocket` class. */
export const dialStandard: Dial = (url, events) => {
  const socket = new WebSocket(url, SUBPROTOCOL);
  socket.binaryType = 'arraybuffer';
  socket.onopen = () => events.open();
  socket.onmessage = ({ data }) => events.message(new Uint8Array(data));
  socket.onclose = ({ code }) => events.close(`the connection closed with code ${code}`);
  return socket;
};

/** Converts a router's web address to the URL of its WebSocket endpoint. */
export function socketUrl(address: string): string {
  const url = URL.canParse(address) ? new URL(address) : undefined;
  if (!url || !/^(http|ws)s?:$/.test(url.protocol)) {
    const advice = 'use the address of the web client, such as https://chat.example.com';
    throw new HansardError('invalid', `"${address}" is not a router URL: ${advice}`);
  }
  const path = url.pathname.replace(/\/+$/, '').replace(/\/v1\/connect$/, '');
  return `${url.protocol.replace('http', 'ws')}//${url.host}${path}/v1/connect`;
}
