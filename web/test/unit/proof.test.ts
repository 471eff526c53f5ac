import assert from 'node:assert/strict';
import { createHash, generateKeyPairSync, type KeyObject, sign } from 'node:crypto';
import { test } from 'node:test';
import { check, type History, knownSizes, missingLogs } from '../../src/model/proof.ts';

const LOG = `hansard/${'8'.repeat(32)}/${'1'.repeat(32)}`;
const hash = (...parts: Buffer[]): Buffer => createHash('sha256').update(Buffer.concat(parts)).digest();

/** Computes the Merkle root as defined in RFC 9162, section 2.1.1. */
function rootOf(entries: string): Buffer {
  if (entries.length === 1) return hash(Buffer.from([0]), Buffer.from(entries));
  const split = splitPoint(entries.length);
  return hash(Buffer.from([1]), rootOf(entries.slice(0, split)), rootOf(entries.slice(split)));
}
const splitPoint = (length: number): number => 2 ** Math.ceil(Math.log2(length) - 1);

/** Computes a consistency proof as defined in RFC 9162, section 2.1.4.1. */
function proofOf(oldSize: number, entries: string, isKnown = true): Buffer[] {
  if (oldSize === entries.length) return isKnown ? [] : [rootOf(entries)];
  const split = splitPoint(entries.length);
  const [left, right] = [entries.slice(0, split), entries.slice(split)];
  return oldSize <= split
    ? [...proofOf(oldSize, left, isKnown), rootOf(right)]
    : [...proofOf(oldSize - split, right, false), rootOf(left)];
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

function checkpoint(entries: string, oldSize: number, signers: Node[], voters = signers, log = LOG) {
  const text = `${log}\n${entries.length}\n${rootOf(entries).toString('base64')}\n`;
  const consistency =
    oldSize && oldSize <= entries.length ? proofOf(oldSize, entries).map(part => part.toString('base64')) : [];
  const note = `${text}\n${signers.map(node => node.line(text)).join('')}`;
  return { note, voters: voters.map(({ verifier }) => verifier), consistency };
}

test('a growing audit log verifies for every pair of sizes', async () => {
  const all = 'abcdefghijklmnopqrstu';
  for (let oldSize = 1; oldSize <= all.length; oldSize++) {
    for (let newSize = oldSize; newSize <= all.length; newSize++) {
      const history: History = { seen: {}, keys: [] };
      await check(history, checkpoint(all.slice(0, oldSize), 0, [one, two]), 5);
      const checked = await check(history, checkpoint(all.slice(0, newSize), oldSize, [one, two]), 9);
      assert.deepEqual(
        checked,
        { log: LOG, entries: newSize, signed: 2, voters: 2, since: 5 },
        `${oldSize} to ${newSize}`,
      );
      assert.deepEqual(knownSizes(history), [{ shard: '1'.repeat(32), size: String(newSize) }]);
    }
  }
});

test('altered, truncated or wrongly signed checkpoints are detected and not stored', async () => {
  const history: History = { seen: {}, keys: [] };
  const faultOf = async (...args: Parameters<typeof checkpoint>) =>
    (await check(history, checkpoint(...args), 9)).fault;
  assert.equal(await faultOf('abcde', 0, [one], [one, two, three]), 'unsigned');
  assert.equal(await faultOf('abcde', 0, [one, two], [one, two, three]), undefined);
  assert.equal(await faultOf('abXdefgh', 5, [one, two, three]), 'changed');
  assert.equal(await faultOf('abXde', 5, [one, two, three]), 'changed');
  assert.equal(await faultOf('abcd', 5, [one, two, three]), 'older');
  assert.equal(await faultOf('abcdef', 5, [one, three, four]), 'unsigned');
  assert.equal(await faultOf('abcdef', 5, [one, two], [one, two], LOG.replaceAll('8', '9')), 'other');
  // The signatures belong to a different checkpoint.
  const [a, b] = [checkpoint('abcdef', 5, [one, two]), checkpoint('abcdefg', 5, [one, two])];
  const mixed = `${a.note.split('\n\n')[0]}\n\n${b.note.split('\n\n')[1]}`;
  assert.equal((await check(history, { ...a, note: mixed }, 9)).fault, 'unsigned');
  assert.equal((await check(history, { ...a, note: 'no note' }, 9)).fault, 'broken');
  assert.equal(await faultOf('abcdef', 5, [one, two, four]), undefined);
  assert.equal(
    await faultOf('abcdefg', 6, [two, four]),
    undefined,
    'node 4 is trusted, because it signed together with known nodes',
  );
});

test('a known log that is missing is reported, unless the cluster is different', async () => {
  const history: History = { seen: {}, keys: [] };
  const [left, other] = [LOG.replace(/1+$/, '2'.repeat(32)), LOG.replaceAll('8', '9')];
  const verify = async (log: string, entries = 'abc', oldSize = 0) =>
    check(history, checkpoint(entries, oldSize, [one, two], [one, two], log), 5);
  const all = [await verify(LOG), await verify(left, 'abcde')];
  assert.deepEqual(missingLogs(history, all), []);
  const gone = { log: left, entries: 5, signed: 0, voters: 2, since: 5, fault: 'silent' };
  assert.deepEqual(missingLogs(history, [await verify(LOG, 'abcd', 3)]), [gone]);
  assert.equal(missingLogs(history, []).length, 2);
  assert.deepEqual(missingLogs(history, [await verify(other)]), []);
});
