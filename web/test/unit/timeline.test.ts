// Promise erased-is-gone.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Timeline } from '../../src/model/timeline.ts';
import type { EventJson } from '../../src/shared/messages.ts';

const ANN = 'a';
const BOB = 'b';
const event = (seq: number, kind: string, overrides: Partial<EventJson> = {}): EventJson => ({
  room: 'r',
  seq: String(seq),
  time: new Date(seq * 1000).toISOString(),
  kind,
  sender: BOB,
  ...overrides,
});
const message = (seq: number, text: string): EventJson => event(seq, 'message', { text });
const page = (events: EventJson[], overrides = {}) => ({
  events,
  fromSeq: events[0]?.seq ?? '0',
  toSeq: events.at(-1)?.seq ?? '0',
  headSeq: events.at(-1)?.seq ?? '0',
  ...overrides,
});
const texts = (timeline: Timeline) => timeline.rows.map(({ text }) => text);

test('a timeline grows at both ends, and ignores data that would leave a hole', () => {
  const timeline = new Timeline(ANN, 3);
  timeline.addPage(page([message(2, 'b'), message(3, 'c')]));
  timeline.addPage(page([message(4, 'd')]));
  timeline.addPage(page([message(1, 'a')]));
  timeline.addPage(page([message(7, 'far')]));
  timeline.addEvent(message(6, 'too far'));
  timeline.addEvent(message(4, 'a double'));
  timeline.addEvent(message(5, 'e'));
  assert.deepEqual(texts(timeline), ['a', 'b', 'c', 'd', 'e']);
  assert.ok(timeline.hasReachedStart);
});

test('edits, deletions and reactions update their message without adding rows', () => {
  const timeline = new Timeline(ANN, 0);
  for (const next of [
    message(1, 'one'),
    message(2, 'two'),
    event(3, 'edit', { targetSeq: '1', text: 'first' }),
    event(4, 'reaction', { targetSeq: '1', reaction: '👍', sender: ANN }),
    event(5, 'reaction', { targetSeq: '1', reaction: '👍' }),
    event(6, 'redaction', { targetSeq: '2' }),
    event(7, 'reaction_ended', { targetSeq: '1', reaction: '👍', sender: ANN }),
  ]) {
    timeline.addEvent(next);
  }
  const [first, second] = timeline.rows;
  assert.equal(timeline.rows.length, 2);
  assert.deepEqual([first?.text, first?.edited], ['first', 3]);
  assert.deepEqual(first?.reactions, [{ reaction: '👍', people: 1, own: false }]);
  assert.deepEqual([second?.text, second?.redacted], ['', true]);
});

test('reactions included in a page’s counts are not counted twice', () => {
  const timeline = new Timeline(ANN, 0);
  const reactions = [{ seq: '1', counts: [{ reaction: '🎉', people: '2', own: true }] }];
  const events = [message(1, 'one'), event(2, 'reaction', { targetSeq: '1', reaction: '🎉' })];
  timeline.addPage(page(events, { reactions, headSeq: '3' }));
  timeline.addEvent(event(3, 'reaction', { targetSeq: '1', reaction: '🎉', sender: ANN }));
  timeline.addEvent(event(4, 'reaction', { targetSeq: '1', reaction: '🎉', sender: 'c' }));
  assert.deepEqual(timeline.find(1)?.reactions, [{ reaction: '🎉', people: 3, own: true }]);
});

test('an edit outside the loaded range is reported as missing', () => {
  const timeline = new Timeline(ANN, 0);
  timeline.addPage(page([{ ...message(1, 'old'), changedBySeq: '900' }]));
  assert.deepEqual(timeline.missingEdits(), [900]);
  timeline.applyEdit(event(900, 'edit', { targetSeq: '1', text: 'new' }));
  assert.deepEqual([timeline.missingEdits(), texts(timeline)], [[], ['new']]);
});

test('gaps advance the timeline, and withheld entries add no row', () => {
  const timeline = new Timeline(ANN, 0);
  timeline.addGap({ room: 'r', fromSeq: '1', toSeq: '4', reason: 'GAP_REASON_BEFORE_MEMBERSHIP' });
  timeline.addEvent(message(5, 'five'));
  timeline.addGap({ room: 'r', fromSeq: '6', toSeq: '6', reason: 'GAP_REASON_WITHHELD' });
  timeline.addEvent(message(7, 'seven'));
  assert.deepEqual(
    timeline.rows.map(({ seq }) => seq),
    [1, 5, 7],
  );
});

test('erased and expired messages are removed, even from pages that arrive late', () => {
  const timeline = new Timeline(ANN, 2);
  const threads = [{ seq: '4', replies: '1', lastSeq: '5', lastTime: new Date(5000).toISOString(), people: [BOB] }];
  const edited = { ...message(3, 'a secret'), changedBySeq: '6' };
  const newer = [edited, message(4, 'kept'), { ...message(5, 'a secret reply'), threadSeq: '4' }];
  timeline.addPage(page([...newer, event(6, 'edit', { targetSeq: '3', text: 'no secret' })], { threads }));
  timeline.addEvent(event(7, 'erased', { reason: 'GDPR 17', goneSeqs: ['2', '3', '5'] }));
  timeline.addPage(page([message(1, 'old'), message(2, 'an old secret')]));
  timeline.applyEdit(event(6, 'edit', { targetSeq: '3', text: 'no secret' }));
  timeline.addEvent(event(8, 'expired', { goneSeqs: ['1'] }));
  const shown = timeline.rows.map(({ seq, text, gap, event: { kind } }) => [seq, gap?.reason ?? (text || kind)]);
  assert.deepEqual(shown, [
    [1, 'GAP_REASON_RETENTION'],
    [2, 'GAP_REASON_ERASED'],
    [4, 'kept'],
    [5, 'GAP_REASON_ERASED'],
    [7, 'erased'],
    [8, 'expired'],
  ]);
  assert.equal(timeline.find(4)?.thread?.replies, 0);
  assert.ok(!JSON.stringify([timeline.rows, timeline.newest(10)]).includes('secret'));
});

test('erased replies are removed from a thread', () => {
  const thread = new Timeline(ANN, 5, 2);
  thread.addPage({
    events: [message(2, 'root'), { ...message(4, 'reply'), threadSeq: '2' }],
    fromSeq: '2',
    toSeq: '5',
  });
  thread.addEvent(event(6, 'erased', { goneSeqs: ['4'] }));
  assert.deepEqual(texts(thread), ['root', '']);
});

test('a thread’s root tracks its reply count and latest authors', () => {
  const timeline = new Timeline(ANN, 0);
  const threads = [{ seq: '1', replies: '1', lastSeq: '2', lastTime: new Date(2000).toISOString(), people: [BOB] }];
  timeline.addPage(page([message(1, 'one'), { ...message(2, 'a reply'), threadSeq: '1' }], { threads }));
  timeline.addEvent({ ...message(3, 'another'), threadSeq: '1', sender: ANN });
  assert.deepEqual(timeline.find(1)?.thread, { replies: 2, lastSeq: 3, lastTime: 3000, people: [ANN, BOB] });
  timeline.addEvent(event(4, 'redaction', { targetSeq: '3' }));
  assert.equal(timeline.find(1)?.thread?.replies, 1);
});

test('a thread timeline ignores other messages without leaving a hole', () => {
  const thread = new Timeline(ANN, 5, 2);
  thread.addPage({
    events: [message(2, 'root'), { ...message(4, 'reply'), threadSeq: '2' }],
    fromSeq: '2',
    toSeq: '5',
  });
  thread.addEvent(message(6, 'elsewhere'));
  thread.addEvent({ ...message(7, 'more'), threadSeq: '2' });
  assert.deepEqual([texts(thread), thread.hasReachedStart], [['root', 'reply', 'more'], true]);
});

test('the release of an unscannable file is shown as a row', () => {
  const files = [{ name: 'a.zip', state: 'FILE_STATE_UNSCANNABLE' as const }];
  const released = (seq: number): EventJson =>
    event(seq, 'file_released', { targetSeq: '1', fileVerdict: { file: 1, state: 'FILE_STATE_CLEAN', found: 'ours' } });
  const loaded = new Timeline(ANN, 0);
  loaded.addPage(page([event(1, 'message', { files }), released(2)]));
  const live = new Timeline(ANN, 0);
  for (const entry of [event(1, 'message', { files }), released(2)]) live.addEvent(entry);
  for (const { rows } of [loaded, live])
    assert.deepEqual(
      rows.map(({ event }) => event.kind),
      ['message', 'file_released'],
    );
  assert.equal(live.rows[0]?.event.files?.[0]?.state, 'FILE_STATE_CLEAN');
});

test('a new scan verdict updates a file, and an older verdict is ignored', () => {
  const files = [{ name: 'a' }, { name: 'b', state: 'FILE_STATE_INFECTED' as const }];
  const verdict = (seq: number, file: number) =>
    event(seq, 'file_judged', { targetSeq: '1', fileVerdict: { file, state: 'FILE_STATE_CLEAN' } });
  const timeline = new Timeline(ANN, 0);
  // A page's file states already include all verdicts up to its `headSeq`.
  timeline.addPage(page([event(1, 'message', { files }), verdict(2, 2)], { headSeq: '3' }));
  timeline.addPage(page([verdict(3, 2)]));
  timeline.addEvent(verdict(4, 1));
  assert.deepEqual(
    timeline.rows.map(({ event }) => event.files?.map(({ state }) => state)),
    [['FILE_STATE_CLEAN', 'FILE_STATE_INFECTED']],
  );
});

test('replies are hidden from the room unless they mention the user or lack a visible root', () => {
  const timeline = new Timeline(ANN, 0);
  timeline.addGap({ fromSeq: '1', toSeq: '1', reason: 'GAP_REASON_BEFORE_MEMBERSHIP' });
  timeline.addEvent(message(2, 'root'));
  timeline.addEvent({ ...message(3, 'reply'), threadSeq: '2' });
  timeline.addEvent({ ...message(4, 'to Ann'), threadSeq: '2', mentions: [ANN] });
  timeline.addEvent({ ...message(5, 'to what was before her'), threadSeq: '1' });
  timeline.addEvent({ ...message(6, 'her own'), threadSeq: '2', sender: ANN });
  assert.deepEqual(
    timeline.visibleRows().map(({ seq }) => seq),
    [1, 2, 4, 5],
  );
  assert.deepEqual(
    timeline.unseen(2, new Map([[2, 3]])).map(({ seq }) => seq),
    [4, 5],
  );
});

test('room changes are rows, and read confirmations are not', () => {
  const rows = ['renamed', 'archived', 'unarchived', 'made_private', 'history_shared', 'history_unshared'];
  const timeline = new Timeline(ANN, 0);
  for (const [index, kind] of ['acknowledgement_asked', 'acknowledged', 'acknowledgement_reminded', ...rows].entries())
    timeline.addEvent(event(index + 1, kind));
  assert.deepEqual(
    timeline.visibleRows().map(({ event }) => event.kind),
    rows,
  );
});

test('call participants are listed once on the call’s message, without extra rows', () => {
  const timeline = new Timeline(ANN, 1);
  timeline.addEvent(event(2, 'call_joined', { targetSeq: '1' }));
  timeline.addPage(page([message(1, 'link')]));
  assert.deepEqual(timeline.find(1)?.joined, [BOB]);
  for (const seq of [3, 4]) timeline.addEvent(event(seq, 'call_joined', { targetSeq: '1', sender: ANN }));
  assert.deepEqual(
    timeline.rows.map(({ joined }) => joined),
    [[BOB, ANN]],
  );
});

test('consecutive joins and invitations on one day share a row', () => {
  const timeline = new Timeline(ANN, 0);
  const later = event(5, 'joined', { time: '1970-01-05T00:00:00Z' });
  timeline.addPage(page([event(1, 'joined'), event(2, 'invited'), message(3, 'hi'), event(4, 'joined'), later]));
  assert.deepEqual(
    timeline.visibleRows().map(({ arrivals }) => arrivals?.length ?? 1),
    [2, 1, 1, 1],
  );
  assert.equal(timeline.newest(10).events?.length, 5);
});

test('a mention in a reply that an earlier release copied to the room appears once', () => {
  const timeline = new Timeline(ANN, 0);
  const seqs = () => timeline.visibleRows().map(({ seq }) => seq);
  timeline.addPage(page([message(1, 'Who?'), event(2, 'message', { text: '@Ann', threadSeq: '1', mentions: [ANN] })]));
  assert.deepEqual(seqs(), [1, 2]);
  timeline.addEvent(message(3, '[↳ Thread](/rooms/r/1?thread)\n\n@Ann'));
  assert.deepEqual(seqs(), [1, 3]);
});

test('an erased reaction is dropped even if its entry was never loaded', async () => {
  const timeline = new Timeline(ANN, 0);
  const withReactions = (...texts: string[]) =>
    page([message(1, 'a')], { reactions: [{ seq: '1', counts: texts.map(reaction => ({ reaction, people: '1' })) }] });
  timeline.addPage(withReactions('secret', 'ok'));
  await timeline.pruneReactions(() => Promise.resolve(withReactions('ok')));
  assert.deepEqual(timeline.find(1)?.reactions, [{ reaction: 'ok', people: 1, own: false }]);
});

test('the cached page keeps thread summaries', () => {
  const timeline = new Timeline(ANN, 0);
  timeline.addEvent(message(1, 'root'));
  timeline.addEvent({ ...message(2, 'reply'), threadSeq: '1' });
  const cached = new Timeline(ANN, 2);
  cached.addPage(timeline.newest(10));
  assert.deepEqual(cached.find(1)?.thread, { replies: 1, lastSeq: 2, lastTime: 2000, people: [BOB] });
});
