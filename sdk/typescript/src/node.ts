// The entry point for Node.js, which adds environment variables, files and private certificate authorities.
import { X509Certificate } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { WebSocket } from 'ws';
import { Client, type ConnectOptions } from './client.js';
import { HansardError, messageOf } from './errors.js';
import type { Token } from './link.js';
import { type Dial, SUBPROTOCOL } from './socket.js';

export * from './index.js';

/** The largest frame that a router sends is smaller. */
const MAX_FRAME_BYTES = 8 << 20;

export interface NodeConnectOptions extends Partial<ConnectOptions> {
  /** A PEM file with the certificate authorities to trust instead of those of Node.js. */
  caFile?: string | undefined;
}

/**
 * Opens a session, and resolves with a client that reconnects until it is closed. Missing options are read from
 * `HANSARD_URL`, `HANSARD_TOKEN` or `HANSARD_TOKEN_FILE`, and `HANSARD_CA`.
 */
export async function connect(options: NodeConnectOptions = {}): Promise<Client> {
  const { url = urlsFromEnvironment(), token = tokenFromEnvironment(), caFile = process.env.HANSARD_CA } = options;
  const ca = caFile ? await readCertificates(caFile) : undefined;
  return Client.open({ ...options, url, token }, dialWith(ca));
}

function urlsFromEnvironment(): string[] {
  const urls = process.env.HANSARD_URL?.match(/[^,\s]+/g);
  if (urls) return urls;
  const advice = 'pass `url`, or set HANSARD_URL to the address of the web client, such as https://chat.example.com';
  throw new HansardError('invalid', `no router specified: ${advice}`);
}

function tokenFromEnvironment(): Token {
  const { HANSARD_TOKEN: token, HANSARD_TOKEN_FILE: file } = process.env;
  if (token && file) throw new HansardError('invalid', 'both HANSARD_TOKEN and HANSARD_TOKEN_FILE are set: unset one');
  if (token) return token;
  if (file) return () => readFile(file, 'utf8');
  throw new HansardError('invalid', 'no token specified: pass `token`, or set HANSARD_TOKEN or HANSARD_TOKEN_FILE');
}

async function readCertificates(file: string): Promise<string> {
  try {
    const pem = await readFile(file, 'utf8');
    // TLS would silently ignore a file without certificates.
    new X509Certificate(pem);
    return pem;
  } catch (error) {
    const message = `cannot read CA certificates in PEM format from ${file}: ${messageOf(error)}`;
    throw new HansardError('invalid', message, { cause: error });
  }
}

function dialWith(ca: string | undefined): Dial {
  return (url, events) => {
    const socket = new WebSocket(url, SUBPROTOCOL, { ca, maxPayload: MAX_FRAME_BYTES, perMessageDeflate: false });
    socket.on('open', () => events.open());
    socket.on('message', data => events.message(data as Buffer));
    socket.on('error', (error: NodeJS.ErrnoException) => events.close(error.message || String(error.code)));
    socket.on('close', code => events.close(`the connection closed with code ${code}`));
    return {
      send: bytes => socket.send(bytes),
      // Waiting for the closing handshake would keep the process running if the router is unresponsive.
      close: () => {
        socket.close(1000);
        socket.terminate();
      },
    };
  };
}
