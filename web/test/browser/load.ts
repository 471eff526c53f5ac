import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setTimeout as wait } from 'node:timers/promises';
import type { Cluster } from './cluster.ts';
import { field, hears, type People } from './people.ts';
import { longestTask } from './tasks.ts';

const MESSAGES = 100;
const EVERY_MS = 50;
/** Of CPU, in one task of the page's main thread: a frame or three. */
const MOST_MS = 50;

export function load(world: () => { cluster: Cluster; people: People }): void {
  test('at 20 messages a second no task of the page takes over 50 ms, while somebody types', async () => {
    const { cluster, people } = world();
    const room = await cluster.room('load', ['alice', 'bob']);
    const alice = await people.sit('alice', { path: `/rooms/${room}` });
    await cluster.say('bob', room, 'begin');
    await hears(alice, 'begin');
    const talk = async (): Promise<void> => {
      const said: Promise<unknown>[] = [];
      for (let at = 0; at < MESSAGES; at++) {
        said.push(cluster.say('bob', room, `**news** ${at} with \`code\` and https://example.com/${at}`));
        await wait(EVERY_MS);
      }
      await Promise.all(said);
      await hears(alice, `news ${MESSAGES - 1} with`);
    };
    const type = (): Promise<void> =>
      field(alice).pressSequentially('a sentence that somebody writes meanwhile', { delay: 60 });
    const longest = await longestTask(alice, () => Promise.all([talk(), type()]));
    assert.ok(longest < MOST_MS, `${longest} ms`);
    await alice.context().close();
  });
}
