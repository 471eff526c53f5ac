// Runs a digest worker for the test cluster, with an SMTP server that keeps the worker's e-mails.
import { spawn } from 'node:child_process';
import { EventEmitter, once } from 'node:events';
import { type AddressInfo, createServer, type Socket } from 'node:net';
import { createInterface } from 'node:readline';
import { program } from './cluster.ts';

const TIMEOUT_MS = 30_000;

export interface Mail {
  /** Waits for the next e-mail to this address, and returns its text. */
  take(address: string): Promise<string>;
  stop(): Promise<void>;
}

export async function startMail(settings: string, publicUrl: string): Promise<Mail> {
  const received: string[] = [];
  const arrivals = new EventEmitter();
  const keep = (email: string): void => {
    // Undo the line wrapping of quoted-printable.
    received.push(email.replaceAll('=\n', ''));
    arrivals.emit('email');
  };
  const server = createServer(socket => serve(socket, keep)).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const options = Object.entries({
    config: settings,
    'smtp-url': `smtp://127.0.0.1:${(server.address() as AddressInfo).port}`,
    'look-seconds': '1',
    'mail-from': 'Chat <chat@example.com>',
    'public-url': publicUrl,
  }).flatMap(([name, value]) => [`--${name}`, value]);
  const worker = spawn(program, ['worker', 'digest', ...options, '--smtp-plaintext'], {
    stdio: ['ignore', 'ignore', 'inherit'],
  });
  const exited = once(worker, 'exit');
  return {
    async take(address) {
      const signal = AbortSignal.timeout(TIMEOUT_MS);
      const find = (): number => received.findIndex(email => /^To:.*/m.exec(email)?.[0].includes(address));
      while (find() < 0) await once(arrivals, 'email', { signal });
      return received.splice(find(), 1).join('');
    },
    async stop() {
      worker.kill('SIGKILL');
      await exited;
      server.close();
    },
  };
}

/** Serves one connection with just enough SMTP to receive e-mails. */
function serve(socket: Socket, keep: (email: string) => void): void {
  let data: string[] | undefined;
  const lines = createInterface({ input: socket, crlfDelay: Number.POSITIVE_INFINITY });
  // Killing the worker resets its connections.
  for (const source of [socket, lines] as EventEmitter[]) source.on('error', () => undefined);
  socket.write('220 mail\r\n');
  lines.on('line', line => {
    if (data && line !== '.') return void data.push(line);
    if (data) keep(data.join('\n'));
    data = line === 'DATA' ? [] : undefined;
    if (line === 'QUIT') socket.end('221 bye\r\n');
    else socket.write(data ? '354 send data\r\n' : '250 ok\r\n');
  });
}
