// Runs a cluster of three nodes and two routers with `hansard dev`, and makes API calls as test users.
import { type ChildProcess, execFile, execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, existsSync, mkdtempSync, readFileSync, renameSync, rmSync, watch } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { setTimeout as wait } from 'node:timers/promises';
import { promisify } from 'node:util';
import { preview } from 'vite';
import type { EventJson } from '../../src/shared/messages.ts';
import { type Mail, startMail } from './mail.ts';
import { type Router, startRouter, startSignInRouter } from './routers.ts';

const TIMEOUT_MS = 30_000;
const RETRY_MS = 500;
const BATCH_SIZE = 40;

/** The messages after the room's read mark, or the unread replies in the user's inbox. */
type UnreadKind = 'messages' | 'replies';

interface ReadyFile {
  nodes: { metrics: string }[];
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
    private readonly ready: ReadyFile,
    private readonly pages: PageServer[],
  ) {}

  /** Starts a cluster in `dataDir`, or in a new temporary directory. */
  static async start(dataDir?: string, extraFlags: string[] = []): Promise<Cluster> {
    const folder = mkdtempSync(join(tmpdir(), 'hansard-web-'));
    const file = join(folder, 'ready.json');
    const data = dataDir ?? join(folder, 'data');
    const options = ['dev', '--data', data, '--ready-file', file, '--exit-with-parent', ...extraFlags];
    const child = spawn(program, options, { stdio: ['pipe', 'ignore', 'inherit'] });
    const exited = once(child, 'exit').then(() => Promise.reject(new Error('the cluster exited')));
    exited.catch(() => undefined);
    await Promise.race([waitForFile(folder, file), exited]);
    const ready = JSON.parse(readFileSync(file, 'utf8')) as ReadyFile;
    const pages = await Promise.all(ready.routers.map(({ ws }) => servePage(toHttpUrl(ws))));
    return new Cluster(child, folder, data, ready, pages);
  }

  /** Returns the web client's URL at a router: 0 is in Boston, 1 in Denver, and 2 (only with offices) in Bangalore. */
  pageUrl(router: 0 | 1 | 2): string {
    return this.pages[router]?.address ?? '';
  }

  /** Starts an extra router with a company's sign-in methods enabled. */
  startSignInRouter(name: string, settings: Record<string, string> = {}): Promise<Router> {
    return startSignInRouter(join(this.data, 'dev/router1.toml'), name, settings);
  }

  /** Starts an extra router with the first router's settings, overridden by `flags`. */
  startRouter(flags: Record<string, string>): Promise<Router> {
    return startRouter(join(this.data, 'dev/router1.toml'), flags);
  }

  /** Starts a digest worker, and a mail server that receives its e-mails. */
  startMail(): Promise<Mail> {
    return startMail(join(this.data, 'dev/worker.toml'), this.routerUrl(0));
  }

  /** Returns a router's base URL for API calls. */
  routerUrl(router: 0 | 1): string {
    return toHttpUrl(this.ready.routers[router]?.ws ?? '');
  }

  /** `kill` simulates a crash of the named process. `restart` starts the process again and waits until it is ready. */
  controlProcess(action: 'kill' | 'restart', name: string): void {
    execFileSync(program, ['dev', action, name, '--data', this.data], { stdio: 'ignore' });
  }

  /** Waits until all running nodes and routers have applied every acknowledged write. */
  async waitApplied(): Promise<void> {
    await promisify(execFile)(program, ['dev', 'wait', '--data', this.data]);
  }

  /** Isolates (`cut`), reconnects (`join`) or destroys (`burn`) an office. Requires a cluster with offices. */
  controlOffice(action: 'cut' | 'join' | 'burn', office: string): void {
    const quiet = action === 'cut' ? ['--quiet'] : [];
    execFileSync(program, ['dev', action, office, ...quiet, '--data', this.data], { stdio: 'ignore' });
  }

  /** Waits until the first node has archived history. Requires `--archive`. */
  async waitArchived(): Promise<void> {
    const url = `http://${this.ready.nodes[0]?.metrics.replace(/^http:\/\/|\/metrics$/g, '')}/metrics`;
    while (!/^hansard_node_shard_has_archive\S* 1/m.test(await (await fetch(url)).text())) await wait(RETRY_MS);
  }

  /** Empties the history stores, or undoes that. */
  setHistoryAvailable(isAvailable: boolean): void {
    for (const store of ['history', 'history-mirror']) {
      const [here, away] = [join(this.data, store, 'history'), join(this.data, `${store}-away`)];
      // The worker may have written new objects in the meantime.
      if (isAvailable) cpSync(away, here, { recursive: true });
      else renameSync(here, away);
    }
  }

  /** Returns the id of a predefined room. Requires a cluster with offices. */
  roomId(name: string): string {
    return this.ready.rooms?.[name] ?? '';
  }

  token(person: string): string {
    const cached = this.tokens.get(person);
    if (cached) return cached;
    const output = execFileSync(program, ['dev', 'env', person, '--data', this.data], {
      encoding: 'utf8',
      stdio: ['ignore', 'pipe', 'ignore'],
    });
    const token = /HANSARD_TOKEN='?([\w.-]+)/.exec(output)?.[1] ?? '';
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
  async call<Result>(person: string, method: string, body: object = {}): Promise<Result> {
    const isRead = /\/(Get|List|Find|Search)/.test(method);
    const request = {
      method: 'POST',
      headers: { authorization: `Bearer ${this.token(person)}` },
      body: JSON.stringify({ ...(isRead ? {} : { requestId: crypto.randomUUID() }), ...body }),
    };
    const deadline = Date.now() + TIMEOUT_MS;
    let response = await fetch(`${this.routerUrl(1)}/v1/call/${method}`, request);
    while (response.status === 503 && Date.now() < deadline) {
      await wait(RETRY_MS);
      response = await fetch(`${this.routerUrl(1)}/v1/call/${method}`, request);
    }
    const result = (await response.json()) as Result & { message?: string };
    if (!response.ok) throw new Error(`${method} as ${person}: ${result.message}`);
    return result;
  }

  async personId(name: string): Promise<string> {
    const { people } = await this.call<{ people: { id: string }[] }>(name, 'PersonService/GetPeople');
    return people[0]?.id ?? '';
  }

  /** Creates a room that the first user owns, invites the other users, and returns the room's id. */
  async createRoom(name: string, people: string[], fields: object = {}): Promise<string> {
    const [owner = '', ...others] = people;
    const body = { name, visibility: 'VISIBILITY_PUBLIC', ...fields };
    const { room } = await this.call<{ room: { id: string } }>(owner, 'RoomService/CreateRoom', body);
    for (const other of others) {
      await this.call(owner, 'RoomService/InviteMember', { room: room.id, person: await this.personId(other) });
    }
    return room.id;
  }

  async send(person: string, room: string, text: string): Promise<number> {
    const body = { room, text };
    const { commit } = await this.call<{ commit: { seq: string } }>(person, 'MessageService/SendMessage', body);
    return Number(commit.seq);
  }

  /** Sends `count` numbered messages concurrently, so their order is arbitrary. */
  async sendMany(person: string, room: string, word: string, count: number): Promise<void> {
    for (let start = 0; start < count; start += BATCH_SIZE) {
      const length = Math.min(BATCH_SIZE, count - start);
      await Promise.all(Array.from({ length }, (_, offset) => this.send(person, room, `${word} ${start + offset}`)));
    }
  }

  async history(person: string, room: string): Promise<EventJson[]> {
    const body = { room, pageSize: 1000 };
    return (await this.call<{ events: EventJson[] }>(person, 'MessageService/ListHistory', body)).events;
  }

  /** Waits until a search finds the text in the room. The search index lags slightly behind the audit log. */
  async waitIndexed(person: string, room: string, text: string): Promise<void> {
    const body = { text, rooms: [room] };
    while (!(await this.call<{ hits?: object[] }>(person, 'SearchService/SearchMessages', body)).hits?.length)
      await wait(RETRY_MS);
  }

  /** Returns the user's number of unread messages in the room. */
  async unreadCount(person: string, room: string, kind: UnreadKind = 'messages'): Promise<number> {
    type Result = { unread: { messages?: string; replySeqs?: string[] }[] };
    const { unread } = await this.call<Result>(person, 'MessageService/ListUnread', { rooms: [room] });
    return Number((kind === 'messages' ? unread[0]?.messages : unread[0]?.replySeqs?.length) ?? 0);
  }

  /**
   * Waits until the user has no unread messages in the room. A page only sends its read mark once the list has stopped
   * scrolling.
   */
  async waitUntilRead(person: string, room: string, kind: UnreadKind = 'messages'): Promise<void> {
    const deadline = Date.now() + TIMEOUT_MS;
    while ((await this.unreadCount(person, room, kind)) > 0) {
      if (Date.now() > deadline) throw new Error(`${person} still has unread ${kind} in ${room}`);
      await wait(RETRY_MS);
    }
  }

  async stop(): Promise<void> {
    const exited = once(this.child, 'exit');
    this.child.stdin?.end();
    await exited;
    await Promise.all(this.pages.map(page => page.close()));
    rmSync(this.folder, { recursive: true, force: true });
  }
}

const toHttpUrl = (ws: string): string => ws.replace(/^ws/, 'http').replace('/v1/connect', '');

interface PageServer {
  address: string;
  close(): Promise<void>;
}

/**
 * Returns the URL of the web client. With FRESH=1, a preview server serves the current `dist` instead of the copy in
 * the binary, so no Rust build is needed.
 */
export async function servePage(router: string): Promise<PageServer> {
  if (!process.env.FRESH) return { address: router, close: () => Promise.resolve() };
  const proxy = { '/v1': { target: router, ws: true }, '/hooks': { target: router } };
  const server = await preview({ logLevel: 'silent', preview: { host: '127.0.0.1', port: 0, proxy } });
  return { address: server.resolvedUrls?.local[0] ?? '', close: () => server.close() };
}

async function waitForFile(folder: string, file: string): Promise<void> {
  const changes = watch(folder);
  try {
    while (!existsSync(file)) await once(changes, 'change');
  } finally {
    changes.close();
  }
}
