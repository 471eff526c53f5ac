import { test } from 'node:test';
import type { Cluster } from '../cluster.ts';
import { type People, waitForMessage } from '../people.ts';

export function tallWindow(world: () => { cluster: Cluster; people: People }): void {
  test('a tall window shows every unread message of a room that is too short to scroll', async () => {
    const { cluster, people } = world();
    const room = await cluster.createRoom('tall reports', ['tara', 'theo']);
    for (let number = 1; number <= 14; number++)
      await cluster.send('theo', room, `Report ${number}${'\nAnother line'.repeat(6)}`);
    const page = await people.openAs('tara', { path: `/rooms/${room}`, viewport: { width: 1280, height: 2800 } });
    await waitForMessage(page, 'Report 14');
    await page.context().close();
  });
}
