import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setTimeout as wait } from 'node:timers/promises';
import type { Cluster } from './cluster.ts';
import { field, hears, type People } from './people.ts';
import { longestTask } from './tasks.ts';

const MESSAGES = 100;
const EVERY_MS = 50;
/** The maximum CPU time of one main-thread task, which is about three frames. */
const MOST_MS = 50;

export function load(world: () => { cluster: Cluster; people: People }): void {
  test('no main-thread task exceeds 50 ms while typing at 20 messages a second', async () => {
    const { cluster, people } = world();
    const room = await cluster.room('load', ['alice', 'bob']);
    const alice = await people.sit('alice', { path: `/rooms/${room}` });
    await cluster.say('bob', room, 'begin');
    await hears(alice, 'begin');
    const talk = async (): Promise<void> => {
      const said: Promise<unknown>[] = [];
      for (let at = 0; at < MESSAGES; at++) {
        said.push(cluster.say('bob', room, `**item** ${at} with \`code\` and https://example.com/${at}`));
        await wait(EVERY_MS);
      }
      await Promise.all(said);
      await hears(alice, `item ${MESSAGES - 1} with`);
    };
    const type = (): Promise<void> =>
      field(alice).pressSequentially('a sentence that the user writes meanwhile', { delay: 60 });
    const longest = await longestTask(alice, () => Promise.all([talk(), type()]));
    assert.ok(longest < MOST_MS, `${longest} ms`);
    await alice.context().close();
  });
}
