// Data that the page loads only when it is needed. The recording shows that it is not loaded otherwise.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Cluster } from '../cluster.ts';
import { type People, sendMessage, waitForMessage } from '../people.ts';

const tomorrow = (): string => new Date(Date.now() + 86_400_000).toISOString();

export function onDemand(world: () => { cluster: Cluster; people: People }): void {
  // Promise counts-are-right.
  test('on demand: the inbox counts the requests of a room that the user joins, also in a new tab', async context => {
    const { cluster, people } = world();
    const room = await cluster.createRoom('safety notices', ['odile']);
    const seq = String(await cluster.send('odile', room, 'Wear a helmet'));
    await cluster.call('odile', 'MessageService/AskAcknowledgement', { room, seq, due: tomorrow() });
    const page = await people.openAs('osric', { path: '/search' });
    context.after(() => page.context().close());
    const inbox = { name: 'Inbox 1 unread' };
    await cluster.call('osric', 'RoomService/JoinRoom', { room });
    await page.getByRole('link', inbox).waitFor();

    const tab = await page.context().newPage();
    await tab.goto('/search');
    await tab.getByRole('link', inbox).waitFor();
    const device = await people.openAs('osric', { path: '/search' });
    context.after(() => device.context().close());
    await device.getByRole('link', inbox).waitFor();

    await cluster.call('osric', 'RoomService/LeaveRoom', { room });
    await page.getByRole('link', inbox).waitFor({ state: 'detached' });
  });

  test('on demand: a request is shown at a message that is far from the newest', async context => {
    const { cluster, people } = world();
    const room = await cluster.createRoom('old notices', ['odile', 'oona']);
    const ask = (seq: number) =>
      cluster.call('odile', 'MessageService/AskAcknowledgement', { room, seq: String(seq), due: tomorrow() });
    const seq = await cluster.send('odile', room, 'Lock the gate');
    await cluster.sendMany('odile', room, 'before', 110);
    await ask(seq);
    await cluster.sendMany('odile', room, 'after', 70);
    await cluster.call('oona', 'MessageService/MarkRead', {
      room,
      seq: String(await cluster.send('odile', room, 'the end')),
    });
    for (const path of [`/rooms/${room}/${seq}`, `/rooms/${room}?thread=${seq}`]) {
      const page = await people.openAs('oona', { path });
      context.after(() => page.context().close());
      await page.locator('.message', { hasText: 'Lock the gate' }).locator('.ack-card').waitFor();
    }
  });

  test('on demand: a text that is pasted and sent at once mentions a member who has not written', async context => {
    const { cluster, people } = world();
    const room = await cluster.createRoom('quiet members', ['odile', 'orson']);
    await cluster.call('orson', 'PersonService/SetProfile', { name: 'Orson Vale' });
    await cluster.sendMany('odile', room, 'filler', 70);
    const page = await people.openAs('odile', { path: `/rooms/${room}` });
    context.after(() => page.context().close());
    await page.getByRole('button', { name: 'Formatting' }).waitFor();
    await sendMessage(page, '@Orson Vale, please look');
    await waitForMessage(page, 'please look');
    const sent = (await cluster.history('odile', room)).findLast(({ kind }) => kind === 'message');
    assert.deepEqual(sent?.mentions, [await cluster.personId('orson')]);
  });
}
