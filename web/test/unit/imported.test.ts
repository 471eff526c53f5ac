import assert from 'node:assert/strict';
import { test } from 'node:test';
import { seqBeforeUnread } from '../../src/model/first-unread.ts';
import { firstNewIndex } from '../../src/model/new-line.ts';
import { quoteOf, splitQuote } from '../../src/model/quote.ts';
import { blocksOf } from '../../src/model/text.ts';
import { Timeline } from '../../src/model/timeline.ts';
import type { EventJson } from '../../src/shared/messages.ts';

const ME = 'me';
const WRITTEN = '2019-03-01T12:00:00Z';
const RECORDED = '2026-05-01T09:00:00Z';
const live = { kind: 'message', sender: 'ann', text: 'now', time: '2026-05-02T09:00:00Z' };
const claim = { imported: { source: 'slack', importNumber: '4' }, automatic: true, time: RECORDED };
const imported = { ...live, ...claim, text: 'then', written: WRITTEN };
const joined = { ...claim, kind: 'joined', sender: 'ann' };

const numbered = (events: EventJson[]): EventJson[] =>
  events.map((event, at) => ({ ...event, room: 'r', seq: String(at + 1) }));

function timelineOf(events: EventJson[]): Timeline {
  const timeline = new Timeline(ME, 0);
  for (const event of numbered(events)) timeline.addEvent(event);
  return timeline;
}

test('imported messages and replies have their original time, also after an edit', () => {
  const reply = { ...imported, threadSeq: '1', written: '2019-03-02T12:00:00Z' };
  const [root] = timelineOf([imported, reply, { ...live, kind: 'edit', targetSeq: '1' }]).visibleRows();
  assert.deepEqual([root?.time, root?.thread?.lastTime], [WRITTEN, reply.written].map(Date.parse));
  assert.deepEqual([root?.text, root?.event.imported], ['now', claim.imported]);
});

test('a deleted imported message does not show the time of the import', () => {
  const deleted = { kind: 'message', sender: 'ann', changedBySeq: '9' };
  const rows = timelineOf([imported, { ...deleted, time: RECORDED }, { ...deleted, time: live.time }]).visibleRows();
  assert.deepEqual(
    rows.map(({ time }) => time),
    [Date.parse(WRITTEN), 0, Date.parse(live.time)],
  );
});

test('hundreds of imported joins are one row without a time, apart from later joins', () => {
  const members = [...Array(699).fill(joined), { ...joined, kind: 'left' }];
  const rows = timelineOf([...members, { ...live, kind: 'joined', time: RECORDED }]).visibleRows();
  assert.deepEqual(
    rows.map(({ time, arrivals }) => [time, arrivals?.length]),
    [
      [0, 700],
      [Date.parse(RECORDED), undefined],
    ],
  );
});

test('imported messages are never new', () => {
  const timeline = timelineOf([live, imported, { ...imported, threadSeq: '2' }, live]);
  const rows = timeline.visibleRows();
  assert.equal(rows[firstNewIndex(rows, 1, ME) ?? -1]?.seq, 4);
  assert.deepEqual(
    timeline.unseen(1, new Map()).map(({ seq }) => seq),
    [4],
  );
});

test('a room opens at its first live unread message, however much was imported around it', async () => {
  const start = async (unread: number, ...parts: [count: number, event: EventJson][]): Promise<number[]> => {
    const events = numbered(parts.flatMap(([count, event]) => Array(count).fill(event)));
    let reads = 0;
    const seq = await seqBeforeUnread({
      me: ME,
      room: { read: 1, head: events.length, unread },
      following: { events: events.slice(1, 101), toSeq: '101' },
      read: ({ beforeSeq, pageSize }) => {
        reads++;
        const page = events.slice(0, Number(beforeSeq) - 1).slice(-pageSize);
        return Promise.resolve({ events: page, fromSeq: page[0]?.seq ?? '0' });
      },
    });
    return [seq, reads];
  };
  assert.deepEqual(await start(2, [50, imported], [2, live]), [50, 0]);
  assert.deepEqual(await start(2, [9000, imported], [1, { ...live, sender: ME }], [2, live]), [9001, 1]);
  assert.deepEqual(await start(300, [9000, imported], [300, live]), [9000, 2]);
  assert.deepEqual(await start(1, [9000, imported], [1, live], [500, imported]), [9000, 3]);
  assert.deepEqual(await start(1, [200, imported], [1, live], [9000, imported]), [9201, 10]);
});

test('a quote or forward of an imported message names the messenger', () => {
  const quoted = { author: 'Ann', address: 'https://chat.example.com/rooms/r/2', text: 'then', messenger: 'Slack' };
  for (const source of [undefined, { time: Date.parse(WRITTEN), roomName: 'ops' }]) {
    const [quote] = blocksOf(quoteOf(source ? { ...quoted, source } : quoted));
    const [head, blocks] = (quote?.kind === 'quote' && splitQuote(quote.blocks)) || [];
    assert.deepEqual([head?.messenger, head?.time, blocks], ['Slack', source?.time, blocksOf('then')]);
  }
});
