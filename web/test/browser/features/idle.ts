// Promise counts-are-right.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Cluster } from '../cluster.ts';
import type { People } from '../people.ts';
import { Recorder } from '../recorder.ts';
import { roomLink } from '../sidebar.ts';

export function idle(world: () => { cluster: Cluster; people: People }): void {
  test('an idle page makes no calls, and still receives changes to its rooms', async context => {
    const { cluster, people } = world();
    const [user, colleague] = ['wilhelmina', 'xaver'];
    const room = await cluster.createRoom('window cleaning', [colleague]);
    const options = { path: '/drafts', router: 1, serviceWorkers: 'block', prepare: Recorder.prepare } as const;
    const page = await people.openAs(user, options);
    context.after(() => page.context().close());
    const recorder = new Recorder(page);
    const link = roomLink(page, room);

    // The recorder holds back all long timers, so only a push can reveal what another device does.
    await cluster.call(user, 'RoomService/JoinRoom', { room });
    await link.waitFor();
    const seq = String(await cluster.send(colleague, room, 'on Friday'));
    await link.and(page.locator('.unread')).waitFor();
    await cluster.call(user, 'MessageService/MarkRead', { room, seq });
    await link.and(page.locator(':not(.unread)')).waitFor();

    await recorder.take();
    await recorder.fireLongTimers();
    const calls = (await recorder.take()).filter(frame => JSON.parse(frame).call);
    assert.deepEqual(calls, []);

    await cluster.call(user, 'RoomService/LeaveRoom', { room });
    await link.waitFor({ state: 'detached' });
  });
}
