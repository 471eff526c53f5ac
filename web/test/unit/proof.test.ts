import assert from 'node:assert/strict';
import { createHash, generateKeyPairSync, type KeyObject, sign } from 'node:crypto';
import { test } from 'node:test';
import { check, type History, knownSizes, missingLogs } from '../../src/model/proof.ts';

const LOG = `hansard/${'8'.repeat(32)}/${'1'.repeat(32)}`;
const hash = (...parts: Buffer[]): Buffer => createHash('sha256').update(Buffer.concat(parts)).digest();

/** Computes the Merkle root as defined in RFC 9162, section 2.1.1. */
function rootOf(entries: string): Buffer {
  if (entries.length === 1) return hash(Buffer.from([0]), Buffer.from(entries));
  const cut = cutOf(entries.length);
  return hash(Buffer.from([1]), rootOf(entries.slice(0, cut)), rootOf(entries.slice(cut)));
}
const cutOf = (length: number): number => 2 ** Math.ceil(Math.log2(length) - 1);

/** Computes a consistency proof as defined in RFC 9162, section 2.1.4.1. */
function proofOf(old: number, entries: string, isKnown = true): Buffer[] {
  if (old === entries.length) return isKnown ? [] : [rootOf(entries)];
  const cut = cutOf(entries.length);
  const [left, right] = [entries.slice(0, cut), entries.slice(cut)];
  return old <= cut
    ? [...proofOf(old, left, isKnown), rootOf(right)]
    : [...proofOf(old - cut, right, false), rootOf(left)];
}

class Node {
  readonly name: string;
  private readonly id: Buffer;
  private readonly key: Buffer;
  private readonly secret: KeyObject;
  constructor(id: number) {
    const { publicKey, privateKey } = generateKeyPairSync('ed25519');
    this.name = `hansard/x/node/${id}`;
    this.key = Buffer.concat([Buffer.from([1]), publicKey.export({ type: 'spki', format: 'der' }).subarray(-32)]);
    this.id = hash(Buffer.from(`${this.name}\n`), this.key).subarray(0, 4);
    this.secret = privateKey;
  }
  get verifier(): string {
    return `${this.name}+${this.id.toString('hex')}+${this.key.toString('base64')}`;
  }
  line(text: string): string {
    return `— ${this.name} ${Buffer.concat([this.id, sign(null, Buffer.from(text), this.secret)]).toString('base64')}\n`;
  }
}

const nodes = [1, 2, 3, 4].map(id => new Node(id));
const [one, two, three, four] = nodes as [Node, Node, Node, Node];

function told(entries: string, old: number, by: Node[], voters = by, log = LOG) {
  const text = `${log}\n${entries.length}\n${rootOf(entries).toString('base64')}\n`;
  const consistency = old && old <= entries.length ? proofOf(old, entries).map(part => part.toString('base64')) : [];
  const note = `${text}\n${by.map(node => node.line(text)).join('')}`;
  return { note, voters: voters.map(({ verifier }) => verifier), consistency };
}

test('a growing audit log verifies for every pair of sizes', async () => {
  const all = 'abcdefghijklmnopqrstu';
  for (let old = 1; old <= all.length; old++) {
    for (let now = old; now <= all.length; now++) {
      const history: History = { seen: {}, keys: [] };
      await check(history, told(all.slice(0, old), 0, [one, two]), 5);
      const checked = await check(history, told(all.slice(0, now), old, [one, two]), 9);
      assert.deepEqual(checked, { log: LOG, entries: now, signed: 2, voters: 2, since: 5 }, `${old} to ${now}`);
      assert.deepEqual(knownSizes(history), [{ shard: '1'.repeat(32), size: String(now) }]);
    }
  }
});

test('altered, truncated or wrongly signed checkpoints are detected and not stored', async () => {
  const history: History = { seen: {}, keys: [] };
  const fault = async (...said: Parameters<typeof told>) => (await check(history, told(...said), 9)).fault;
  assert.equal(await fault('abcde', 0, [one], [one, two, three]), 'unsigned');
  assert.equal(await fault('abcde', 0, [one, two], [one, two, three]), undefined);
  assert.equal(await fault('abXdefgh', 5, [one, two, three]), 'changed');
  assert.equal(await fault('abXde', 5, [one, two, three]), 'changed');
  assert.equal(await fault('abcd', 5, [one, two, three]), 'older');
  assert.equal(await fault('abcdef', 5, [one, three, four]), 'unsigned');
  assert.equal(await fault('abcdef', 5, [one, two], [one, two], LOG.replaceAll('8', '9')), 'other');
  // The signatures belong to a different checkpoint.
  const [a, b] = [told('abcdef', 5, [one, two]), told('abcdefg', 5, [one, two])];
  const mixed = `${a.note.split('\n\n')[0]}\n\n${b.note.split('\n\n')[1]}`;
  assert.equal((await check(history, { ...a, note: mixed }, 9)).fault, 'unsigned');
  assert.equal((await check(history, { ...a, note: 'no note' }, 9)).fault, 'broken');
  assert.equal(await fault('abcdef', 5, [one, two, four]), undefined);
  assert.equal(await fault('abcdefg', 6, [two, four]), undefined, 'node 4 is trusted, because it signed together with known nodes');
});

test('a known log that is missing is reported, unless the cluster is different', async () => {
  const history: History = { seen: {}, keys: [] };
  const [left, other] = [LOG.replace(/1+$/, '2'.repeat(32)), LOG.replaceAll('8', '9')];
  const look = async (log: string, entries = 'abc', old = 0) =>
    check(history, told(entries, old, [one, two], [one, two], log), 5);
  const all = [await look(LOG), await look(left, 'abcde')];
  assert.deepEqual(missingLogs(history, all), []);
  const gone = { log: left, entries: 5, signed: 0, voters: 2, since: 5, fault: 'silent' };
  assert.deepEqual(missingLogs(history, [await look(LOG, 'abcd', 3)]), [gone]);
  assert.equal(missingLogs(history, []).length, 2);
  assert.deepEqual(missingLogs(history, [await look(other)]), []);
});
