// Runs a cluster of three nodes and two routers with `hansard dev`, and makes API calls as test users.
import { type ChildProcess, execFile, execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdtempSync, readFileSync, rmSync, watch } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { setTimeout as wait } from 'node:timers/promises';
import { promisify } from 'node:util';
import { preview } from 'vite';
import type { EventJson } from '../../src/shared/messages.ts';
import { type Company, startCompany, startRouter } from './company.ts';

const PATIENCE_MS = 30_000;
const AGAIN_MS = 500;
const AT_ONCE = 40;

interface Ready {
  routers: { name: string; ws: string }[];
  /** Room ids by name. Only present in a cluster with offices. */
  rooms?: Record<string, string>;
}

export const program = process.env.PROGRAM ?? resolve(process.env.CARGO_TARGET_DIR ?? '../target', 'release/hansard');

export class Cluster {
  private readonly tokens = new Map<string, string>();

  private constructor(
    private readonly child: ChildProcess,
    private readonly folder: string,
    private readonly data: string,
    private readonly ready: Ready,
    private readonly pages: Served[],
  ) {}

  /** Starts a cluster in `dataDir`, or in a new temporary directory. */
  static async start(given?: string, more: string[] = []): Promise<Cluster> {
    const folder = mkdtempSync(join(tmpdir(), 'hansard-web-'));
    const file = join(folder, 'ready.json');
    const data = given ?? join(folder, 'data');
    const options = ['dev', '--data', data, '--ready-file', file, '--exit-with-parent', ...more];
    const child = spawn(program, options, { stdio: ['pipe', 'ignore', 'inherit'] });
    const ended = once(child, 'exit').then(() => Promise.reject(new Error('the cluster exited')));
    ended.catch(() => undefined);
    await Promise.race([appears(folder, file), ended]);
    const ready = JSON.parse(readFileSync(file, 'utf8')) as Ready;
    const pages = await Promise.all(ready.routers.map(({ ws }) => pageOf(httpOf(ws))));
    return new Cluster(child, folder, data, ready, pages);
  }

  /** Returns the web client's URL at a router: 0 is in Boston, 1 in Denver, and 2 (only with offices) in Bangalore. */
  address(router: 0 | 1 | 2): string {
    return this.pages[router]?.address ?? '';
  }

  /** Starts an extra router with a company's sign-in methods enabled. */
  company(name: string, settings: Record<string, string> = {}): Promise<Company> {
    return startCompany(join(this.data, 'dev/router1.toml'), name, settings);
  }

  /** Starts an extra router with the first router's settings, overridden by `flags`. */
  routerWith(flags: Record<string, string>): Promise<Company> {
    return startRouter(join(this.data, 'dev/router1.toml'), flags);
  }

  /** Returns a router's base URL for API calls. */
  router(router: 0 | 1): string {
    return httpOf(this.ready.routers[router]?.ws ?? '');
  }

  /** `kill` simulates a crash of the named process. `restart` starts the process again and waits until it is ready. */
  command(act: 'kill' | 'restart', name: string): void {
    execFileSync(program, ['dev', act, name, '--data', this.data], { stdio: 'ignore' });
  }

  /** Waits until all running nodes and routers have applied every acknowledged write. */
  async waitApplied(): Promise<void> {
    await promisify(execFile)(program, ['dev', 'wait', '--data', this.data]);
  }

  /** Isolates (`cut`), reconnects (`join`) or destroys (`burn`) an office. Requires a cluster with offices. */
  line(act: 'cut' | 'join' | 'burn', office: string): void {
    const quiet = act === 'cut' ? ['--quiet'] : [];
    execFileSync(program, ['dev', act, office, ...quiet, '--data', this.data], { stdio: 'ignore' });
  }

  /** Returns the id of a predefined room. Requires a cluster with offices. */
  roomCalled(name: string): string {
    return this.ready.rooms?.[name] ?? '';
  }

  token(person: string): string {
    const known = this.tokens.get(person);
    if (known) return known;
    const said = execFileSync(program, ['dev', 'env', person, '--data', this.data], {
      encoding: 'utf8',
      stdio: ['ignore', 'pipe', 'ignore'],
    });
    const token = /HANSARD_TOKEN='?([\w.-]+)/.exec(said)?.[1] ?? '';
    this.tokens.set(person, token);
    return token;
  }

  /** Makes the user an operator, like alice, in all later calls and pages. */
  makeOperator(person: string): void {
    const options = ['--subject', person, '--role', 'operator', '--data', this.data];
    this.tokens.set(person, execFileSync(program, ['token', 'issue', ...options], { encoding: 'utf8' }).trim());
  }

  /**
   * Calls an API method as the given user, adding a request id to writes. An overloaded router may return 503 for a
   * while, so the call is retried with the same id.
   */
  async call<Answer>(person: string, method: string, body: object = {}): Promise<Answer> {
    const isRead = /\/(Get|List|Find|Search)/.test(method);
    const asked = {
      method: 'POST',
      headers: { authorization: `Bearer ${this.token(person)}` },
      body: JSON.stringify({ ...(isRead ? {} : { requestId: crypto.randomUUID() }), ...body }),
    };
    const until = Date.now() + PATIENCE_MS;
    let answer = await fetch(`${this.router(1)}/v1/call/${method}`, asked);
    while (answer.status === 503 && Date.now() < until) {
      await wait(AGAIN_MS);
      answer = await fetch(`${this.router(1)}/v1/call/${method}`, asked);
    }
    const said = (await answer.json()) as Answer & { message?: string };
    if (!answer.ok) throw new Error(`${method} as ${person}: ${said.message}`);
    return said;
  }

  async person(name: string): Promise<string> {
    const { people } = await this.call<{ people: { id: string }[] }>(name, 'PersonService/GetPeople');
    return people[0]?.id ?? '';
  }

  /** Creates a room that the first user owns, invites the other users, and returns the room's id. */
  async room(name: string, people: string[], more: object = {}): Promise<string> {
    const [owner = '', ...others] = people;
    const body = { name, visibility: 'VISIBILITY_PUBLIC', ...more };
    const { room } = await this.call<{ room: { id: string } }>(owner, 'RoomService/CreateRoom', body);
    for (const other of others) {
      await this.call(owner, 'RoomService/InviteMember', { room: room.id, person: await this.person(other) });
    }
    return room.id;
  }

  async say(person: string, room: string, text: string): Promise<number> {
    const body = { room, text };
    const { commit } = await this.call<{ commit: { seq: string } }>(person, 'MessageService/SendMessage', body);
    return Number(commit.seq);
  }

  /** Sends `count` numbered messages concurrently, so their order is arbitrary. */
  async fill(person: string, room: string, word: string, count: number): Promise<void> {
    for (let at = 0; at < count; at += AT_ONCE) {
      const length = Math.min(AT_ONCE, count - at);
      await Promise.all(Array.from({ length }, (_, on) => this.say(person, room, `${word} ${at + on}`)));
    }
  }

  async history(person: string, room: string): Promise<EventJson[]> {
    const body = { room, pageSize: 1000 };
    return (await this.call<{ events: EventJson[] }>(person, 'MessageService/ListHistory', body)).events;
  }

  /** Waits until a search finds the text in the room. The search index lags slightly behind the audit log. */
  async indexed(person: string, room: string, text: string): Promise<void> {
    const body = { text, rooms: [room] };
    while (!(await this.call<{ hits?: object[] }>(person, 'SearchService/SearchMessages', body)).hits?.length)
      await wait(AGAIN_MS);
  }

  /** Returns the user's number of unread messages in the room. */
  async unread(person: string, room: string): Promise<number> {
    type Answer = { unread: { messages?: string }[] };
    const { unread } = await this.call<Answer>(person, 'MessageService/ListUnread', { rooms: [room] });
    return Number(unread[0]?.messages ?? 0);
  }

  /**
   * Waits until the user has no unread messages in the room. A page only sends its read mark once the list has stopped
   * scrolling.
   */
  async readToEnd(person: string, room: string): Promise<void> {
    const until = Date.now() + PATIENCE_MS;
    while ((await this.unread(person, room)) > 0) {
      if (Date.now() > until) throw new Error(`${person} still has unread messages in ${room}`);
      await wait(AGAIN_MS);
    }
  }

  async stop(): Promise<void> {
    const ended = once(this.child, 'exit');
    this.child.stdin?.end();
    await ended;
    await Promise.all(this.pages.map(page => page.close()));
    rmSync(this.folder, { recursive: true, force: true });
  }
}

const httpOf = (ws: string): string => ws.replace(/^ws/, 'http').replace('/v1/connect', '');

interface Served {
  address: string;
  close(): Promise<void>;
}

/**
 * Returns the URL of the web client. With FRESH=1, a preview server serves the current `dist` instead of the copy in
 * the binary, so no Rust build is needed.
 */
export async function pageOf(router: string): Promise<Served> {
  if (!process.env.FRESH) return { address: router, close: () => Promise.resolve() };
  const proxy = { '/v1': { target: router, ws: true } };
  const server = await preview({ logLevel: 'silent', preview: { host: '127.0.0.1', port: 0, proxy } });
  return { address: server.resolvedUrls?.local[0] ?? '', close: () => server.close() };
}

async function appears(folder: string, file: string): Promise<void> {
  const changes = watch(folder);
  try {
    while (!existsSync(file)) await once(changes, 'change');
  } finally {
    changes.close();
  }
}
