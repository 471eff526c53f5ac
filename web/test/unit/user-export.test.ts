import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Plan, type Server, UserExport } from '../../src/model/user-export.ts';
import { Refused } from '../../src/session/fault.ts';

interface Body {
  pageToken?: string;
  requestId?: string;
  name?: string;
  note?: string;
  collection?: string;
  messages?: { seq: string }[];
}

const PLAN: Plan = {
  look: { case: '1', reason: 'a test' },
  wanted: { person: 'ann', from: undefined, until: undefined },
  nameOf: ({ copy, part, parts }) => `copy ${copy}, ${part} of ${parts}`,
  notes: { incomplete: 'incomplete', complete: 'complete' },
};

class FakeServer implements Server {
  readonly collections = new Map<string, { note: string | undefined; seqs: string[] }>();
  readonly batchIds: (string | undefined)[] = [];
  beforeBatch: () => void = () => undefined;

  constructor(private readonly pageSizes: number[]) {}

  collectionNames = async (): Promise<string[]> => [...this.collections.keys()];

  async call<Result>(method: string, body: Body): Promise<Result> {
    const { pageToken, requestId, name = '', note, collection = '', messages = [] } = body;
    if (method.endsWith('ListAuthored')) {
      const page = Number(pageToken);
      const messages = Array.from({ length: this.pageSizes[page] ?? 0 }, (_, at) => ({ seq: `${page}/${at}` }));
      return { messages, nextPageToken: page + 1 < this.pageSizes.length ? String(page + 1) : '' } as Result;
    }
    if (method.endsWith('SaveCollection'))
      this.collections.set(name, { seqs: [], ...this.collections.get(name), note });
    else {
      assert.ok(messages.length <= 100);
      this.batchIds.push(requestId);
      this.beforeBatch();
      this.collections.get(collection)?.seqs.push(...messages.map(({ seq }) => seq));
    }
    return {} as Result;
  }

  summary(): unknown[] {
    return [...this.collections].map(([name, { note, seqs }]) => [name, note, new Set(seqs).size]);
  }
}

const run = (job: UserExport, signal = new AbortController().signal): Promise<void> => job.run(signal, () => undefined);

test('a large export reads past short and empty pages, and fills numbered parts', async () => {
  const server = new FakeServer([0, 1000, 7, 0, ...Array<number>(9).fill(1000), 0]);
  const job = new UserExport(PLAN, server);
  await run(job);
  assert.deepEqual(server.summary(), [
    ['copy 1, 1 of 3', 'complete', 5000],
    ['copy 1, 2 of 3', 'complete', 5000],
    ['copy 1, 3 of 3', 'complete', 7],
  ]);
  assert.equal(new Set([...server.collections.values()].flatMap(({ seqs }) => seqs)).size, 10_007);
  assert.deepEqual([job.found, job.collected, job.isComplete], [10_007, 10_007, true]);
});

test('an export that finds nothing creates no collection', async () => {
  const server = new FakeServer([0, 0]);
  const job = new UserExport(PLAN, server);
  await run(job);
  assert.deepEqual([server.summary(), job.parts, job.isComplete], [[], [], true]);
});

test('an export never adds to an existing collection', async () => {
  const server = new FakeServer([3]);
  server.collections.set('copy 1, 1 of 1', { note: 'older', seqs: ['other'] });
  await run(new UserExport(PLAN, server));
  assert.deepEqual(server.summary(), [
    ['copy 1, 1 of 1', 'older', 1],
    ['copy 2, 1 of 1', 'complete', 3],
  ]);
});

test('a retry reuses the request id, unless the request was refused permanently', async () => {
  const server = new FakeServer([1]);
  const job = new UserExport(PLAN, server);
  const [unavailable, denied] = [14, 7];
  for (const code of [unavailable, denied]) {
    server.beforeBatch = () => {
      throw new Refused({ code, reason: '', message: 'refused' });
    };
    await assert.rejects(run(job), Refused);
  }
  server.beforeBatch = () => undefined;
  await run(job);
  const [first, second, third] = server.batchIds;
  assert.equal(second, first);
  assert.notEqual(third, second);
  assert.deepEqual(server.summary(), [['copy 1, 1 of 1', 'complete', 1]]);
});

test('a cancelled export marks its collection as incomplete, and resumes with the same request id', async () => {
  const server = new FakeServer([250]);
  const job = new UserExport(PLAN, server);
  const running = new AbortController();
  server.beforeBatch = () => server.batchIds.length === 2 && running.abort();
  await assert.rejects(run(job, running.signal), { name: 'AbortError' });
  assert.deepEqual(server.summary(), [['copy 1, 1 of 1', 'incomplete', 200]]);
  await run(job);
  assert.equal(server.batchIds[2], server.batchIds[1]);
  assert.deepEqual([server.summary(), job.collected], [[['copy 1, 1 of 1', 'complete', 250]], 250]);
});
