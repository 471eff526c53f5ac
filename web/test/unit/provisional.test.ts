import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { Refused } from '../../src/session/fault.ts';
import { Provisional } from '../../src/session/provisional.ts';
import type { Unsent } from '../../src/shared/messages.ts';
import { type Kept, MAX_KEPT } from '../../src/shared/provisional.ts';

type Request = Record<string, unknown>;

const refuse = (reason: string, code = 9) => Promise.reject(new Refused({ code, reason, message: '' }));

/**
 * Sets up a device with a fake clock, store and cluster. By default, every change is lost, and resent changes get seqs
 * from 100.
 */
function setUp({ mock }: TestContext) {
  mock.timers.enable({ apis: ['setTimeout'] });
  const store = new Map<string, Unsent>();
  const sent: Request[] = [];
  const failed: Unsent[] = [];
  const checks: number[] = [];
  const cluster = { state: 'LOST', intercept: (_body: Request): unknown => undefined };
  let now = 0;
  const respond = (method: string, body: Request): unknown => {
    if (body.room === 'unreachable') return new Promise(() => undefined);
    if (method.endsWith('CheckCommits')) {
      checks.push(now);
      return { states: (body.seqs as string[]).map(() => `COMMIT_STATE_${cluster.state}`) };
    }
    if (method.endsWith('OpenDirectRoom')) return { room: { id: 'new' } };
    return cluster.intercept(body) ?? { commit: { seq: String(99 + sent.push(body)) } };
  };
  const provisional = new Provisional(
    { call: async (method, body) => respond(method, body as Request) as never },
    {
      save: async entry => void store.set(entry.id, structuredClone(entry)),
      drop: async id => void store.delete(id),
      changed: () => undefined,
      failed: entry => failed.push(entry),
    },
  );
  const keep = (seq: number, body: Unsent['body'], name = 'SendMessage', overrides: Partial<Unsent> = {}): void => {
    const entry = {
      id: `id${seq}`,
      person: 'ann',
      room: 'r',
      method: `MessageService/${name}`,
      body,
      written: Date.now(),
    };
    void provisional.acknowledged({ ...entry, ...overrides }, { seq: String(seq), provisional: true });
  };
  const advance = async (ms = 500): Promise<void> => {
    for (const end = now + ms; now < end;) {
      now += 500;
      mock.timers.tick(500);
      await new Promise(setImmediate);
    }
  };
  return { provisional, store, sent, failed, checks, cluster, keep, advance };
}

test('polling backs off to 8 s and stops once the change is final', async t => {
  const { store, sent, checks, cluster, keep, advance } = setUp(t);
  cluster.state = 'PROVISIONAL';
  keep(5, { text: 'a' });
  await advance(16_000);
  assert.equal(store.size, 1);
  cluster.state = 'FINAL';
  await advance(60_000);
  assert.deepEqual(checks, [500, 1500, 3500, 7500, 15_500, 23_500]);
  assert.deepEqual([store.size, sent], [0, []]);
});

test('lost changes are resent in order with their ids and new targets, across a reload', async t => {
  const { provisional, store, sent, cluster, keep, advance } = setUp(t);
  keep(7, { text: 'c', targetSeq: '6' }, 'EditMessage');
  keep(5, { text: 'a' });
  keep(6, { text: 'b', threadSeq: '5' });
  keep(8, { person: 'bob' }, 'RemoveMember');
  cluster.intercept = ({ text }) => (text === 'b' ? refuse('NO_LEADER', 14) : undefined);
  await advance();
  assert.equal(sent.length, 1);
  provisional.clear();
  for (const entry of store.values()) provisional.restore(entry as Kept);
  cluster.intercept = () => undefined;
  await advance(1000);
  assert.deepEqual(sent, [
    { requestId: 'id5', room: 'r', text: 'a' },
    { requestId: 'id6', room: 'r', text: 'b', threadSeq: '100' },
    { requestId: 'id7', room: 'r', text: 'c', targetSeq: '101' },
    { requestId: 'id8', room: 'r', person: 'bob' },
  ]);
  assert.equal(store.size, 0);
});

test('a resent change stays stored if its new ack is provisional', async t => {
  const { store, cluster, keep, advance } = setUp(t);
  cluster.intercept = () => ({ commit: { seq: '900', provisional: true } });
  keep(5, { text: 'a' });
  await advance();
  assert.equal(store.get('id5')?.seq, 900);
});

test('an unreachable room does not delay other rooms', async t => {
  const { store, keep, advance } = setUp(t);
  keep(5, { text: 'a' }, 'SendMessage', { room: 'unreachable' });
  await advance();
  keep(6, { text: 'b' });
  await advance();
  assert.deepEqual([...store.keys()], ['id5']);
});

test('deleted and erased messages are never resent, even if the ack arrives after the deletion', async t => {
  const { provisional, store, sent, keep, advance } = setUp(t);
  for (const seq of [1, 2, 3, 4]) keep(seq, { text: 'secret' });
  keep(6, { text: 'secret', targetSeq: '1' }, 'EditMessage');
  keep(7, { targetSeq: '1' }, 'RedactMessage');
  provisional.observe({
    events: [
      { room: 'r', kind: 'redaction', targetSeq: '1' },
      { room: 'r', kind: 'message', seq: '2', changedBySeq: '9' },
      { room: 'r', kind: 'erased', goneSeqs: ['3', '5'] },
    ],
    gaps: [{ room: 'r', reason: 'GAP_REASON_ERASED', fromSeq: '4', toSeq: '4' }],
  });
  keep(5, { text: 'secret' });
  assert.deepEqual([...store.keys()], ['id7']);
  await advance();
  assert.deepEqual(sent, [{ requestId: 'id7', room: 'r', targetSeq: '1' }]);
});

test('a message that is deleted during its resend is deleted at its new seq', async t => {
  const { provisional, sent, cluster, keep, advance } = setUp(t);
  cluster.intercept = () => provisional.deleted('r', [5]);
  keep(5, { text: 'secret' });
  await advance();
  assert.equal(sent[1]?.targetSeq, '100');
});

test('a lost room turns a text into a failed message and drops a deletion', async t => {
  const { store, failed, cluster, keep, advance } = setUp(t);
  cluster.intercept = () => refuse('ROOM_UNKNOWN');
  keep(5, { text: 'a' });
  keep(6, { targetSeq: '2' }, 'RedactMessage');
  await advance();
  assert.deepEqual([...store.values()], failed);
  assert.deepEqual(
    failed.map(({ body, refused, seq, keptSince }) => [body.text, refused?.reason, seq, keptSince]),
    [['a', 'ROOM_UNKNOWN', undefined, undefined]],
  );
});

test('a lost direct conversation is reopened without its old seqs', async t => {
  const { sent, failed, cluster, keep, advance } = setUp(t);
  cluster.intercept = ({ room }) => (room === 'r' ? refuse('ROOM_UNKNOWN') : undefined);
  keep(5, { text: 'a', threadSeq: '2' }, 'SendMessage', { peer: 'bob' });
  keep(6, { text: 'b', targetSeq: '5' }, 'EditMessage', { peer: 'bob' });
  keep(7, { text: 'c', targetSeq: '3' }, 'EditMessage', { peer: 'bob' });
  await advance();
  assert.deepEqual(sent, [
    { requestId: 'id5', room: 'new', text: 'a' },
    { requestId: 'id6', room: 'new', text: 'b', targetSeq: '100' },
  ]);
  assert.equal(failed[0]?.id, 'id7');
});

test('a session that ends during a resend leaves the stored changes intact', async t => {
  const { provisional, store, sent, failed, cluster, keep, advance } = setUp(t);
  cluster.intercept = () => {
    provisional.clear();
    return refuse('TOKEN_MISSING', 16);
  };
  for (const seq of [5, 6]) keep(seq, { text: 'a' });
  await advance(2000);
  assert.deepEqual([store.size, sent, failed], [2, [], []]);
});

test('the number of kept changes is bounded', t => {
  const { store, keep } = setUp(t);
  for (let seq = 1; seq <= MAX_KEPT + 1; seq++) keep(seq, { text: 'a' });
  assert.equal(store.size, MAX_KEPT);
});

test('a lost message that is older than 30 days is left to the user', async t => {
  const { sent, failed, keep, advance } = setUp(t);
  keep(5, { text: 'a' }, 'SendMessage', { written: Date.now() - 31 * 86_400_000 });
  await advance();
  assert.deepEqual([sent, failed.map(({ refused }) => refused?.reason)], [[], ['TOO_OLD_TO_RETRY']]);
});
