// `hansard load users` replays a recording of this client. This test keeps the recording current.
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { test } from 'node:test';
import type { Cluster } from '../cluster.ts';
import { composer, type People, sendMessage, waitForMessage } from '../people.ts';
import { Recorder } from '../recorder.ts';

const FILE = '../loadtest/src/users/worker/web/recording.txt';
const REWRITE = 'RECORDING=write web/run.sh test browser recording';
const IS_WRITING = process.env.RECORDING === 'write';
/** The timeout for an expected frame. */
const TIMEOUT_MS = 15_000;
/** When writing a new recording, the expected frames are unknown, so the page must be idle for longer. */
const POLLS_WHEN_WRITING = 30;
/** Fields whose values simulated users supply. `recording.rs`, next to the file, has the same placeholders. */
const PLACEHOLDERS: Record<string, string> = {
  afterSeq: '$seq',
  beforeSeq: '$before',
  known: '$known',
  nonce: '$nonce',
  requestId: '$request',
  seq: '$seq',
  text: '$text',
};
const OMITTED = ['@type', 'agent', 'token'];

/** Turns a frame into a line of the recording: sorted keys, no empty values, and placeholders for what varies. */
function lineOf(text: string, situation: string, me: string, room: string): string {
  const frame = JSON.parse(text);
  const [kind = ''] = Object.keys(frame);
  const body = JSON.stringify(frame.call?.body ?? frame[kind], (key, value) => {
    if (OMITTED.includes(key) || !value || value.length === 0) return undefined;
    if (PLACEHOLDERS[key]) return PLACEHOLDERS[key];
    if (key === 'availability' && situation === 'set_status') return '$availability';
    if (key === 'ids') return value.every((id: string) => id === me) ? ['$me'] : '$authors';
    if (value === me) return '$me';
    if (value === room) return '$room';
    if (typeof value !== 'object' || Array.isArray(value)) return value;
    return Object.fromEntries(Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1)));
  });
  return `${frame.call?.method.replace('hansard.v1.', '') ?? kind} ${body}`;
}

export function recording(world: () => { cluster: Cluster; people: People }): void {
  test('the client sends the frames of the recording that simulated users replay', async context => {
    const { cluster, people } = world();
    const [user, colleague] = ['yolanda', 'zbigniew'];
    const room = await cluster.createRoom('yearly figures', [colleague, user], { visibility: 'VISIBILITY_PRIVATE' });
    const me = await cluster.personId(user);
    await cluster.sendMany(colleague, room, 'figure', 160);
    const seq = String(await cluster.send(colleague, room, 'latest figure'));
    await cluster.call(user, 'MessageService/MarkRead', { room, seq });

    // The search page loads nothing of its own, which separates signing in from opening a room.
    const page = await people.openAs(user, { path: '/search', serviceWorkers: 'block', prepare: Recorder.prepare });
    context.after(() => page.context().close());
    const recorder = new Recorder(page);
    const stored = readFileSync(FILE, 'utf8');
    const [header, ...sections] = stored.trimEnd().split('\n\n');
    const recorded = [header];
    const differences: string[] = [];
    const record = async (situation: string): Promise<void> => {
      const heading = `[${situation}]`;
      const expected = (sections.find(section => section.startsWith(heading)) ?? '').split('\n').slice(1);
      // Order and repetition depend on timing, so only the set is compared.
      const sent = new Set<string>();
      const missing = (): string[] => expected.filter(line => !sent.has(line));
      const deadline = Date.now() + (IS_WRITING ? 0 : TIMEOUT_MS);
      do {
        for (const frame of await recorder.take(IS_WRITING ? POLLS_WHEN_WRITING : undefined)) {
          const line = lineOf(frame, situation, me, room);
          // The client also pings whenever the window's focus changes.
          if (situation === 'idle' || !line.startsWith('ping ')) sent.add(line);
        }
      } while (missing().length && Date.now() < deadline);
      for (const line of missing()) differences.push(`${heading} no longer sends ${line}`);
      for (const line of sent) if (!expected.includes(line)) differences.push(`${heading} now sends ${line}`);
      recorded.push([heading, ...[...sent].sort()].join('\n'));
    };

    await record('sign_in');

    await page.locator(`.room-link[href="/rooms/${room}"]`).click();
    await waitForMessage(page, 'latest figure');
    await composer(page).focus();
    await record('open_room');

    await cluster.send(colleague, room, 'another figure');
    await waitForMessage(page, 'another figure');
    await record('read');

    await sendMessage(page, 'thank you');
    await waitForMessage(page, 'thank you');
    await record('send');

    // The client would repeat its request if a replica lagged.
    await cluster.waitApplied();
    await page.locator('.scroller').evaluate(scroller => scroller.scrollTo(0, 0));
    await record('scroll_back');

    await page.locator('.own-button').click();
    await recorder.take();
    await page.getByRole('menuitemradio', { name: 'Available' }).click();
    await record('set_status');

    await recorder.disconnect();
    await record('reconnect');

    await recorder.fireLongTimers();
    await record('idle');

    await page.locator('.room-link[href="/mentions"]').click();
    await record('inbox');

    await recorder.disconnect(3);
    await recorder.take(POLLS_WHEN_WRITING);
    await recorder.fireLongTimers();
    await record('poll_below_level_4');

    const text = `${recorded.join('\n\n')}\n`;
    if (IS_WRITING) return writeFileSync(FILE, text);
    const advice = `If the change is intended, run \`${REWRITE}\`, and then the tests of loadtest.`;
    assert.ok(text === stored, [`The client differs from ${FILE}:`, ...differences, advice].join('\n'));
  });
}
