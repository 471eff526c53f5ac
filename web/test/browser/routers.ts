// Starts extra routers for the test cluster. A sign-in router offers passwords, passkeys and an identity provider that
// is always unavailable.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { createInterface } from 'node:readline';
import { setTimeout as wait } from 'node:timers/promises';
import { program, servePage } from './cluster.ts';

export interface Router {
  /** The web client's URL. */
  address: string;
  stop(): Promise<void>;
}

export async function startSignInRouter(
  settings: string,
  name: string,
  extraFlags: Record<string, string> = {},
): Promise<Router> {
  const provider = createServer((_, response) => response.writeHead(503).end()).listen(0, '127.0.0.1');
  // If the router fails to start, this server must not keep the test process alive.
  provider.unref();
  await once(provider, 'listening');
  const issuer = `http://127.0.0.1:${(provider.address() as AddressInfo).port}`;
  const flags = {
    issuer,
    jwks: '',
    company: name,
    passwords: 'true',
    'oidc-client-id': 'hansard',
    'oidc-name': 'the company',
    ...extraFlags,
  };
  const router = await startRouter(settings, flags);
  return {
    address: router.address,
    async stop() {
      await router.stop();
      provider.closeAllConnections();
      provider.close();
    },
  };
}

/** Starts a router from a settings file and additional flags. */
export async function startRouter(settings: string, flags: Record<string, string>): Promise<Router> {
  const ports = { 'grpc-listen': '127.0.0.1:0', 'ws-listen': '127.0.0.1:0', 'metrics-listen': '127.0.0.1:0' };
  const options = Object.entries({ config: settings, ...ports, ...flags }).flatMap(([name, value]) => [
    `--${name}`,
    value,
  ]);
  const child = spawn(program, ['router', ...options, '--exit-with-parent'], { stdio: ['pipe', 'ignore', 'pipe'] });
  const { ws, metrics } = await readAddresses(child.stderr);
  child.stderr.resume();
  while (!(await fetch(`http://${metrics}/readyz`)).ok) await wait(50);
  const page = await servePage(`http://${ws}`);
  return {
    address: page.address,
    async stop() {
      const exited = once(child, 'exit');
      child.kill('SIGKILL');
      await Promise.all([exited, page.close()]);
    },
  };
}

/** Reads the router's listen addresses from its log. */
async function readAddresses(log: NodeJS.ReadableStream): Promise<{ ws: string; metrics: string }> {
  const lines: string[] = [];
  for await (const line of createInterface(log)) {
    lines.push(line);
    if (line.includes('"router runs"')) return JSON.parse(line) as { ws: string; metrics: string };
  }
  throw new Error(`the router exited: ${lines.join('\n')}`);
}
