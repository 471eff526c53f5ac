// Promise web-loses-nothing: A hidden tab keeps its session, though the browser hardly lets its page run.

import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { EventEmitter, once } from 'node:events';
import { mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import type { Cluster } from './cluster.ts';

/** After so many the first minute is over: a session says every eighteen seconds that it lives. */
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

/** A browser as people have it: playwright's own always takes its pages for visible. */
function launch(): { send: Send; heard: (method: string, text?: string) => Promise<void>; close(): void } {
  const profile = mkdtempSync(join(tmpdir(), 'hansard-browser-'));
  const options = [
    '--headless=new',
    '--no-sandbox',
    '--remote-debugging-pipe',
    `--user-data-dir=${profile}`,
    '--no-first-run',
    '--disable-background-networking',
    // What comes after five minutes out of sight comes after the first: the page's timers run once a minute.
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
  test('a hidden tab keeps its session while the browser hardly lets the page run', async () => {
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
          const look = () => document.body?.textContent.includes('${text}') && resolve(true);
          new MutationObserver(look).observe(document, { childList: true, subtree: true, characterData: true });
          look();
        })`);
      await says('before');

      const { targetInfos } = await send('Target.getTargets');
      const worker = await attach(targetInfos.find(({ type }) => type === 'shared_worker')?.targetId ?? '');
      await send('Network.enable', {}, worker);
      // Another tab covers it.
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
      assert.ok(ran <= 2, `the page hardly runs: ${ran} times`);
      await send('Page.bringToFront', {}, page);
      await cluster.say('bob', room, 'after');
      await says('after');
      assert.ok(isSame, 'it is the same session');
    } finally {
      close();
    }
  });
}
