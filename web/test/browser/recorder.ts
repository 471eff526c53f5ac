// Records the frames that a page's session sends. Long timers fire only on request, so the machine's speed does not
// change the recording.
import assert from 'node:assert/strict';
import { setTimeout as wait } from 'node:timers/promises';
import type { Page, Worker } from 'playwright-core';

const TIMEOUT_MS = 30_000;
const POLL_MS = 30;

interface Hooks {
  frames: string[];
  /** A counter that increases with every frame and timer. It is NaN while a call or a short timer is pending. */
  activity(): number;
  fireLongTimers(): void;
  /** `level` replaces the feature level that routers report from now on. */
  disconnect(level?: number): void;
}
declare const recorderHooks: Hooks;

/** Runs in the page and in its worker, before their own code. */
function installHooks(): void {
  const SHORT_MS = 1200;
  // The only timer that is longer than this renews the token.
  const LONG_MS = 1_200_000;
  const NEVER_MS = 2 ** 31 - 1;
  const [schedule, cancel, parse, send] = [setTimeout, clearTimeout, JSON.parse, WebSocket.prototype.send];
  const pending = new Set<unknown>();
  const longTimers = new Map<unknown, () => void>();
  let activity = 0;
  let socket: WebSocket | undefined;
  let forcedLevel: number | undefined;

  const clear = (id: Parameters<typeof cancel>[0]): void => {
    cancel(id);
    pending.delete(id);
    longTimers.delete(id);
  };
  const timer =
    (repeats: boolean) =>
    (callback: (...values: unknown[]) => void, ms = 0, ...values: unknown[]): unknown => {
      const fire = (): void => {
        activity++;
        if (!repeats) clear(id);
        callback(...values);
      };
      const isShort = !repeats && ms <= SHORT_MS;
      const id = schedule(fire, isShort ? ms : NEVER_MS);
      if (isShort) pending.add(id);
      else if (repeats || ms <= LONG_MS) longTimers.set(id, fire);
      return id;
    };
  const hooks: Hooks = {
    frames: [],
    activity: () => (pending.size ? Number.NaN : activity),
    fireLongTimers() {
      for (const id of [...longTimers.keys()]) longTimers.get(id)?.();
    },
    disconnect(level) {
      forcedLevel = level;
      pending.add('welcome');
      socket?.close();
    },
  };
  WebSocket.prototype.send = function (this: WebSocket, text) {
    activity++;
    socket = this;
    hooks.frames.push(text as string);
    const { call } = parse(text as string);
    if (call) pending.add(`call ${call.id}`);
    send.call(this, text);
  };
  // The session parses each incoming frame just before it handles it.
  JSON.parse = (text, reviver) => {
    activity++;
    const frame = parse(text, reviver);
    if (frame?.reply) pending.delete(`call ${frame.reply.id}`);
    if (frame?.welcome) pending.delete('welcome');
    const report = frame?.welcome ?? frame?.pong;
    if (report && forcedLevel) report.featureLevel = forcedLevel;
    return frame;
  };
  // Playwright cannot reach a shared worker. Without one, the client runs the same code in a dedicated worker.
  Reflect.deleteProperty(globalThis, 'SharedWorker');
  Object.assign(globalThis, {
    recorderHooks: hooks,
    setTimeout: timer(false),
    setInterval: timer(true),
    clearTimeout: clear,
    clearInterval: clear,
  });
}

export class Recorder {
  private readonly worker: Worker;

  /** Call this before the page opens, and block service workers. */
  static async prepare(page: Page): Promise<void> {
    await page.addInitScript(installHooks);
    // Chromium treats a rewritten script as remote, so it needs permission to reach the test's router on loopback.
    await page.context().grantPermissions(['local-network-access']);
    await page.route('**/assets/worker-*.js', async route => {
      const response = await route.fetch();
      await route.fulfill({ response, body: `(${installHooks})();\n${await response.text()}` });
    });
  }

  constructor(private readonly page: Page) {
    const [worker] = page.workers();
    assert.ok(worker, 'the page has no dedicated worker');
    this.worker = worker;
  }

  /** Returns the frames since the last call, once nothing is pending and nothing has happened for `polls` polls. */
  async take(polls = 3): Promise<string[]> {
    const deadline = Date.now() + TIMEOUT_MS;
    for (let unchanged = 0, last = Number.NaN; unchanged < polls;) {
      assert.ok(Date.now() < deadline, 'the page does not become idle');
      await wait(POLL_MS);
      const inPage = await this.page.evaluate(async () => {
        await new Promise(requestAnimationFrame);
        return recorderHooks.activity();
      });
      const total = inPage + (await this.worker.evaluate(() => recorderHooks.activity()));
      unchanged = total === last ? unchanged + 1 : 0;
      last = total;
    }
    return this.worker.evaluate(() => recorderHooks.frames.splice(0));
  }

  /** Fires every interval and every long timeout once, as a long period without input would. */
  async fireLongTimers(): Promise<void> {
    await this.page.evaluate(() => recorderHooks.fireLongTimers());
    await this.worker.evaluate(() => recorderHooks.fireLongTimers());
  }

  disconnect(level?: number): Promise<void> {
    return this.worker.evaluate(level => recorderHooks.disconnect(level), level);
  }
}
