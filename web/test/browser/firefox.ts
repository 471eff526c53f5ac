// Tests the main workflows in Debian's Firefox, driven by WebDriver BiDi. Playwright only drives its own Firefox build,
// which users do not run.
//
// Promise web-works-everywhere.

import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdtempSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { test } from 'node:test';
import type { Cluster } from './cluster.ts';

const FIREFOX = process.env.FIREFOX ?? '/usr/bin/firefox-esr';
/** Generous, because the machine may be overloaded. */
const TIMEOUT_MS = 120_000;
const [ENTER, UP] = ['\uE007', '\uE013'];
const MESSAGE = '.message[data-seq]';

interface Firefox {
  navigate(address: string): Promise<unknown>;
  evaluate(expression: string): Promise<string>;
  waitFor(selector: string, text?: string): Promise<{ x: number; y: number }>;
  click(selector: string, text?: string): Promise<void>;
  type(text: string): Promise<void>;
  close(): void;
}

export const firefoxSkipReason = !existsSync(FIREFOX) && `there is no ${FIREFOX}`;

export async function openFirefox(address: string, preferences: object = {}): Promise<Firefox> {
  const profile = mkdtempSync(join(tmpdir(), 'hansard-firefox-'));
  const lines = Object.entries(preferences).map(([name, value]) => `user_pref("${name}", ${JSON.stringify(value)});\n`);
  writeFileSync(join(profile, 'user.js'), lines.join(''));
  const options = ['--headless', '--no-remote', '--profile', profile, '--remote-debugging-port', '0'];
  const child = spawn(FIREFOX, options, {
    stdio: ['ignore', 'ignore', 'pipe'],
    env: { ...process.env, HOME: profile },
  });
  let port = '';
  for await (const line of createInterface(child.stderr)) {
    port = /WebDriver BiDi listening on (ws:\S+)/.exec(line)?.[1] ?? '';
    if (port) break;
  }
  child.stderr.resume();
  const socket = new WebSocket(`${port}/session`);
  await once(socket, 'open');
  const pending = new Map<number, (response: { result?: never; message?: string }) => void>();
  socket.addEventListener('message', ({ data }) => {
    const reply = JSON.parse(String(data)) as { id?: number; result?: never; message?: string };
    pending.get(reply.id ?? 0)?.(reply);
  });
  let lastId = 0;
  const send = <Result>(method: string, params: object): Promise<Result> =>
    new Promise((resolve, reject) => {
      pending.set(++lastId, ({ result, message }) =>
        result ? resolve(result) : reject(new Error(`${method}: ${message}`)),
      );
      socket.send(JSON.stringify({ id: lastId, method, params }));
    });
  await send('session.new', { capabilities: {} });
  const { context } = await send<{ context: string }>('browsingContext.create', { type: 'tab' });
  const navigate: Firefox['navigate'] = url => send('browsingContext.navigate', { context, url, wait: 'complete' });
  await navigate(address);
  const evaluate: Firefox['evaluate'] = async expression => {
    type EvaluateResult = { result?: { value: string }; exceptionDetails?: { text: string } };
    const params = { expression, target: { context }, awaitPromise: true };
    const { result, exceptionDetails } = await send<EvaluateResult>('script.evaluate', params);
    if (!result) throw new Error(exceptionDetails?.text);
    return result.value;
  };
  const waitFor: Firefox['waitFor'] = async (selector, text = '') =>
    JSON.parse(await evaluate(centreScript(selector, text))) as { x: number; y: number };
  return {
    navigate,
    evaluate,
    waitFor,
    async click(selector, text) {
      const actions = [
        { type: 'pointerMove', ...(await waitFor(selector, text)) },
        { type: 'pointerDown', button: 0 },
        { type: 'pointerUp', button: 0 },
      ];
      await send('input.performActions', { context, actions: [{ type: 'pointer', id: 'mouse', actions }] });
    },
    async type(text) {
      const actions = [...text].flatMap(value => [
        { type: 'keyDown', value },
        { type: 'keyUp', value },
      ]);
      await send('input.performActions', { context, actions: [{ type: 'key', id: 'keys', actions }] });
    },
    close() {
      child.kill();
    },
  };
}

/**
 * Returns a page script that waits for the last element that matches `selector` and contains `text`, and returns its
 * centre.
 */
const centreScript = (selector: string, text: string): string => `new Promise((resolve, reject) => {
  const poll = () => {
    const found = [...document.querySelectorAll('${selector}')].findLast(node => node.textContent.includes('${text}'));
    if (!found) return requestAnimationFrame(poll);
    const { x, y, width, height } = found.getBoundingClientRect();
    resolve(JSON.stringify({ x: Math.round(x + width / 2), y: Math.round(y + height / 2) }));
  };
  setTimeout(() => reject(new Error('there is no ${selector} with "${text}"')), ${TIMEOUT_MS});
  poll();
})`;

export function firefox(world: () => { cluster: Cluster }): void {
  test('sign-in, sending, editing, reactions, replies and search work in Firefox', {
    skip: firefoxSkipReason,
  }, async () => {
    const { cluster } = world();
    const room = await cluster.createRoom('firefox', ['dave', 'bob']);
    await cluster.send('bob', room, 'do you hear the cuckoo?');
    const dave = await openFirefox(`${cluster.pageUrl(0)}/rooms/${room}`);
    try {
      await dave.click('.demo button', 'dave');
      await dave.waitFor(MESSAGE, 'the cuckoo?');
      await dave.click('.room-main textarea');
      await dave.type(`loud and clear${ENTER}`);
      await dave.waitFor(MESSAGE, 'loud and clear');
      await dave.type(`${UP}, thanks${ENTER}`);
      await dave.waitFor(MESSAGE, 'loud and clear, thanks');

      await dave.click(`${MESSAGE} .text`, 'the cuckoo?');
      await dave.click('.tools button', '👍');
      await dave.waitFor('.reactions button', '👍');
      await dave.click('.tools [aria-label="Reply in thread"]');
      await dave.click('.thread textarea');
      await dave.type(`twice${ENTER}`);
      await dave.waitFor(`.thread ${MESSAGE}`, 'twice');

      await cluster.waitIndexed('dave', room, 'cuckoo');
      await dave.click('.jump');
      await dave.click('[role=combobox]');
      await dave.type('cuckoo');
      await dave.click('[role=option]', 'Search messages for');
      await dave.click('.hits a', 'cuckoo');
      await dave.waitFor('.message.sought', 'the cuckoo?');
    } finally {
      dave.close();
    }
    const texts = (await cluster.history('bob', room)).flatMap(({ text, reaction }) => text || reaction || []);
    assert.deepEqual(texts, ['do you hear the cuckoo?', 'loud and clear', 'loud and clear, thanks', '👍', 'twice']);
  });
}
