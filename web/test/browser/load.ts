import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setTimeout as wait } from 'node:timers/promises';
import type { Cluster } from './cluster.ts';
import { composer, type People, waitForMessage } from './people.ts';
import { longestTask } from './tasks.ts';

const MESSAGES = 100;
const INTERVAL_MS = 50;
/** The maximum CPU time of one main-thread task, which is about three frames. */
const MAX_TASK_MS = 50;

export function load(world: () => { cluster: Cluster; people: People }): void {
  test('no main-thread task exceeds 50 ms while typing at 20 messages a second', async () => {
    const { cluster, people } = world();
    const room = await cluster.createRoom('load', ['alice', 'bob']);
    const alice = await people.openAs('alice', { path: `/rooms/${room}` });
    await cluster.send('bob', room, 'begin');
    await waitForMessage(alice, 'begin');
    const sendMessages = async (): Promise<void> => {
      const requests: Promise<unknown>[] = [];
      for (let index = 0; index < MESSAGES; index++) {
        requests.push(cluster.send('bob', room, `**item** ${index} with \`code\` and https://example.com/${index}`));
        await wait(INTERVAL_MS);
      }
      await Promise.all(requests);
      await waitForMessage(alice, `item ${MESSAGES - 1} with`);
    };
    const type = (): Promise<void> =>
      composer(alice).pressSequentially('a sentence that the user writes meanwhile', { delay: 60 });
    const longest = await longestTask(alice, () => Promise.all([sendMessages(), type()]));
    assert.ok(longest < MAX_TASK_MS, `${longest} ms`);
    await alice.context().close();
  });
}
