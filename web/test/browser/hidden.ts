// Promise web-loses-nothing: A hidden tab keeps its session, even though the browser throttles its page.

import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { EventEmitter, once } from 'node:events';
import { mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import type { Cluster } from './cluster.ts';

/** A session pings every 18 seconds, so this many pings take more than a minute. */
const PINGS = 4;

interface Answer {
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
function launch(): { send: Send; heard: (method: string, text?: string) => Promise<void>; close(): void } {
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
  const child = spawn(process.env.CHROMIUM ?? '/usr/bin/chromium', options, { stdio: [...stdio] });
  const [, , , input, output] = child.stdio as unknown as [
    null,
    null,
    null,
    NodeJS.WritableStream,
    NodeJS.ReadableStream,
  ];
  const waiting = new Map<number, (answer: Answer) => void>();
  const events = new EventEmitter();
  let rest = '';
  output.on('data', (bytes: Buffer) => {
    const parts = (rest + bytes).split('\0');
    rest = parts.pop() ?? '';
    for (const part of parts) {
      const said = JSON.parse(part) as Answer;
      if (said.id) waiting.get(said.id)?.(said);
      else events.emit(said.method ?? '', said.params?.response?.payloadData);
    }
  });
  let last = 0;
  const send: Send = (method, params = {}, sessionId = undefined) =>
    new Promise(resolve => {
      waiting.set(++last, ({ result }) => resolve(result));
      input.write(`${JSON.stringify({ id: last, method, params, sessionId })}\0`);
    });
  const close = (): void => void child.kill();
  const heard = async (method: string, text = ''): Promise<void> => {
    for (;;) {
      const [said = ''] = (await once(events, method)) as [string?];
      if (said.includes(text)) return;
    }
  };
  return { send, heard, close };
}
type Send = (method: string, params?: object, sessionId?: string) => Promise<Answer['result']>;

export function hidden(world: () => { cluster: Cluster }): void {
  test('a hidden tab keeps its session while its timers are throttled', async () => {
    const { cluster } = world();
    const room = await cluster.room('hidden', ['zoe', 'bob']);
    const { send, heard, close } = launch();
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
      await send('Page.navigate', { url: `${cluster.address(0)}/rooms/${room}` }, page);
      await cluster.say('bob', room, 'before');
      const says = (text: string): Promise<unknown> =>
        run(`new Promise(resolve => {
          const check = () => document.body?.textContent.includes('${text}') && resolve(true);
          new MutationObserver(check).observe(document, { childList: true, subtree: true, characterData: true });
          check();
        })`);
      await says('before');

      const { targetInfos } = await send('Target.getTargets');
      const worker = await attach(targetInfos.find(({ type }) => type === 'shared_worker')?.targetId ?? '');
      await send('Network.enable', {}, worker);
      // Opening another tab hides the page.
      await send('Target.createTarget', { url: 'about:blank' });
      assert.equal(await run('document.visibilityState'), 'hidden');
      await run('window.ran = 0; setInterval(() => window.ran++, 1000); 1');
      let isSame = true;
      void heard('Network.webSocketClosed').then(() => {
        isSame = false;
      });
      for (let ping = 0; ping < PINGS; ping++) await heard('Network.webSocketFrameSent', 'ping');
      await run('window.ran = 0');
      await heard('Network.webSocketFrameSent', 'ping');
      const ran = Number(await run('window.ran'));
      assert.ok(ran <= 2, `the timer is not throttled: it ran ${ran} times`);
      await send('Page.bringToFront', {}, page);
      await cluster.say('bob', room, 'after');
      await says('after');
      assert.ok(isSame, 'the WebSocket stays open');
    } finally {
      close();
    }
  });
}
