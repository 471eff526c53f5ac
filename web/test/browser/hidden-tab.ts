// Promise web-loses-nothing: A hidden tab keeps its session, even though the browser throttles its page.

import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { EventEmitter, once } from 'node:events';
import { mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import type { Cluster } from './cluster.ts';
import { CHROMIUM } from './people.ts';

/** A session pings every 18 seconds, so this many pings take more than a minute. */
const PINGS = 4;

interface DevToolsMessage {
  id?: number;
  method?: string;
  params?: { response?: { payloadData: string } };
  result: {
    targetId: string;
    sessionId: string;
    targetInfos: { type: string; targetId: string }[];
    result: { value: unknown };
  };
}

/** Launches Chromium directly, because Playwright's pages always count as visible. */
function launch(): { send: Send; waitForEvent: (method: string, text?: string) => Promise<void>; close(): void } {
  const profile = mkdtempSync(join(tmpdir(), 'hansard-browser-'));
  const options = [
    '--headless=new',
    '--no-sandbox',
    '--remote-debugging-pipe',
    `--user-data-dir=${profile}`,
    '--no-first-run',
    '--disable-background-networking',
    // Starts intensive throttling, in which timers run once a minute, after one minute in the background instead of
    // five.
    '--enable-features=IntensiveWakeUpThrottling<Throttling',
    '--force-fieldtrials=Throttling/Early',
    '--force-fieldtrial-params=Throttling.Early:grace_period_seconds/1',
  ];
  const stdio = ['ignore', 'ignore', 'ignore', 'pipe', 'pipe'] as const;
  const child = spawn(CHROMIUM, options, { stdio: [...stdio] });
  const [, , , input, output] = child.stdio as unknown as [
    null,
    null,
    null,
    NodeJS.WritableStream,
    NodeJS.ReadableStream,
  ];
  const pending = new Map<number, (response: DevToolsMessage) => void>();
  const events = new EventEmitter();
  let rest = '';
  output.on('data', (bytes: Buffer) => {
    const parts = (rest + bytes).split('\0');
    rest = parts.pop() ?? '';
    for (const part of parts) {
      const message = JSON.parse(part) as DevToolsMessage;
      if (message.id) pending.get(message.id)?.(message);
      else events.emit(message.method ?? '', message.params?.response?.payloadData);
    }
  });
  let lastId = 0;
  const send: Send = (method, params = {}, sessionId = undefined) =>
    new Promise(resolve => {
      pending.set(++lastId, ({ result }) => resolve(result));
      input.write(`${JSON.stringify({ id: lastId, method, params, sessionId })}\0`);
    });
  const close = (): void => void child.kill();
  const waitForEvent = async (method: string, text = ''): Promise<void> => {
    for (;;) {
      const [payload = ''] = (await once(events, method)) as [string?];
      if (payload.includes(text)) return;
    }
  };
  return { send, waitForEvent, close };
}
type Send = (method: string, params?: object, sessionId?: string) => Promise<DevToolsMessage['result']>;

export function hiddenTab(world: () => { cluster: Cluster }): void {
  test('a hidden tab keeps its session while its timers are throttled', async () => {
    const { cluster } = world();
    const room = await cluster.createRoom('hidden', ['zoe', 'bob']);
    const { send, waitForEvent, close } = launch();
    try {
      const attach = async (targetId: string): Promise<string> =>
        (await send('Target.attachToTarget', { targetId, flatten: true })).sessionId;
      const { targetId } = await send('Target.createTarget', { url: 'about:blank' });
      const page = await attach(targetId);
      const run = async (expression: string): Promise<unknown> =>
        (await send('Runtime.evaluate', { expression, awaitPromise: true }, page)).result.value;
      const source = `sessionStorage.setItem('hansard.token', '${cluster.token('zoe')}')`;
      await send('Page.enable', {}, page);
      await send('Page.addScriptToEvaluateOnNewDocument', { source }, page);
      await send('Page.navigate', { url: `${cluster.pageUrl(0)}/rooms/${room}` }, page);
      await cluster.send('bob', room, 'before');
      const waitForText = (text: string): Promise<unknown> =>
        run(`new Promise(resolve => {
          const check = () => document.body?.textContent.includes('${text}') && resolve(true);
          new MutationObserver(check).observe(document, { childList: true, subtree: true, characterData: true });
          check();
        })`);
      await waitForText('before');

      const { targetInfos } = await send('Target.getTargets');
      const worker = await attach(targetInfos.find(({ type }) => type === 'shared_worker')?.targetId ?? '');
      await send('Network.enable', {}, worker);
      // Opening another tab hides the page.
      await send('Target.createTarget', { url: 'about:blank' });
      assert.equal(await run('document.visibilityState'), 'hidden');
      await run('window.ran = 0; setInterval(() => window.ran++, 1000); 1');
      let isSameSession = true;
      void waitForEvent('Network.webSocketClosed').then(() => {
        isSameSession = false;
      });
      for (let ping = 0; ping < PINGS; ping++) await waitForEvent('Network.webSocketFrameSent', 'ping');
      await run('window.ran = 0');
      await waitForEvent('Network.webSocketFrameSent', 'ping');
      const ran = Number(await run('window.ran'));
      assert.ok(ran <= 2, `the timer is not throttled: it ran ${ran} times`);
      await send('Page.bringToFront', {}, page);
      await cluster.send('bob', room, 'after');
      await waitForText('after');
      assert.ok(isSameSession, 'the WebSocket stays open');
    } finally {
      close();
    }
  });
}
