// Verifies that the audit log has not been rewritten, using C2SP signed notes and RFC 9162 consistency proofs. Each new
// checkpoint must extend the last checkpoint that this browser saw, like `History` in the `evidence` crate.

export interface Seen {
  /** The latest checkpoint, as a signed note. */
  note: string;
  /** When this browser first saw the log, in milliseconds. */
  since: number;
}

export interface History {
  /** Keyed by `hansard/CLUSTER/SHARD`. */
  seen: Record<string, Seen>;
  /** The known signing keys of nodes. */
  keys: string[];
}

/** The servers' checkpoint and consistency proof for one audit log. */
export interface SignedCheckpoint {
  note: string;
  voters: readonly string[];
  consistency: readonly string[];
}

/**
 * - `older`: the log is truncated, or the responding node was behind.
 * - `changed`: earlier entries were modified.
 * - `other`: the checkpoint is from a different cluster than the stored checkpoints.
 * - `silent`: the servers returned no checkpoint for a known log.
 */
export type Fault = 'broken' | 'unsigned' | 'older' | 'changed' | 'other' | 'silent';

export interface CheckResult {
  /** In the form `hansard/CLUSTER/SHARD`. */
  log: string;
  entries: number;
  /** The number of valid signatures by known keys. */
  signed: number;
  voters: number;
  since: number;
  fault?: Fault;
}

interface Checkpoint {
  log: string;
  size: number;
  root: Bytes;
}
export type Bytes = Uint8Array<ArrayBuffer>;

const ED25519 = 1;
const LOG = /^hansard\/[0-9a-f]{32}\/[0-9a-f]{32}$/;

export const bytesOf = (base64: string): Bytes => Uint8Array.from(atob(base64), letter => letter.charCodeAt(0));
const textOf = (bytes: Bytes): string => String.fromCharCode(...bytes);
const isSame = (a: Bytes, b: Bytes): boolean => textOf(a) === textOf(b);

/** Splits a note into its signed text and its signature lines. */
function splitNote(note: string): [text: string, lines: string[]] {
  const end = note.lastIndexOf('\n\n') + 1;
  return [
    note.slice(0, end),
    note
      .slice(end + 1)
      .trimEnd()
      .split('\n'),
  ];
}

/** Parses a checkpoint without verifying its signatures. */
export function parseCheckpoint(note: string): Checkpoint | undefined {
  const [log = '', size = '', root = ''] = splitNote(note)[0].split('\n');
  const entries = Number(size);
  if (!LOG.test(log) || !Number.isSafeInteger(entries) || String(entries) !== size) return undefined;
  try {
    return { log, size: entries, root: bytesOf(root) };
  } catch {
    return undefined;
  }
}

/** Returns the last seen size of each log, from which the servers must prove consistency. */
export function knownSizes(history: History): { shard: string; size: string }[] {
  return Object.entries(history.seen).map(([log, { note }]) => ({
    shard: log.split('/')[2] ?? '',
    size: String(parseCheckpoint(note)?.size ?? 0),
  }));
}

/**
 * Verifies a checkpoint, and stores it in `history` if it is valid. The first checkpoint is trusted. New keys become
 * known once they have signed a checkpoint together with known keys.
 */
export async function check(history: History, checkpoint: SignedCheckpoint, now: number): Promise<CheckResult> {
  const found = parseCheckpoint(checkpoint.note);
  const { log, size } = found ?? { log: '', size: 0 };
  const before = history.seen[log];
  const old = before && parseCheckpoint(before.note);
  const signers = await signersOf(checkpoint);
  const signed = signers.filter(key => !old || history.keys.includes(key)).length;
  // The server could omit voters, so assume at least as many as signed the previous checkpoint.
  const voters = Math.max(checkpoint.voters.length, before ? splitNote(before.note)[1].length : 0);
  const checked = { log, entries: size, signed, voters, since: before?.since ?? now };
  const fault = await faultOf();
  if (fault) return { ...checked, fault };
  history.seen[log] = { note: checkpoint.note, since: checked.since };
  history.keys = [...new Set([...history.keys, ...signers])];
  return checked;

  async function faultOf(): Promise<Fault | undefined> {
    if (!found) return 'broken';
    const cluster = (log: string): string => log.split('/')[1] ?? '';
    const logs = Object.keys(history.seen);
    if (logs.length && !logs.some(seen => cluster(seen) === cluster(log))) return 'other';
    if (signed * 2 <= voters) return 'unsigned';
    if (!old) return undefined;
    if (size < old.size) return 'older';
    return (await isConsistent(old, found, checkpoint.consistency.map(bytesOf))) ? undefined : 'changed';
  }
}

/**
 * Reports known logs for which no checkpoint was returned. An attacker could omit a log to hide that it was rewritten.
 */
export function missingLogs({ seen }: History, results: readonly CheckResult[]): CheckResult[] {
  // A different cluster cannot return this cluster's logs.
  if (results.length && results.every(({ fault }) => fault === 'other')) return [];
  return Object.entries(seen)
    .filter(([log]) => !results.some(checked => checked.log === log))
    .map(([log, { note, since }]) => {
      const voters = splitNote(note)[1].length;
      return { log, entries: parseCheckpoint(note)?.size ?? 0, signed: 0, voters, since, fault: 'silent' };
    });
}

/** Returns the voters whose signatures are valid. */
async function signersOf({ note, voters }: SignedCheckpoint): Promise<string[]> {
  const [text, lines] = splitNote(note);
  const signed = new TextEncoder().encode(text);
  const hasValidSignature = async (voter: string): Promise<boolean> => {
    // The Base64 key may itself contain a plus sign.
    const [, name = '', id = '', key = ''] = /^([^+]+)\+([0-9a-f]{8})\+(.+)$/.exec(voter) ?? [];
    const [type, ...raw] = bytesOf(key);
    if (type !== ED25519) return false;
    const verifier = await crypto.subtle.importKey('raw', Uint8Array.from(raw), 'Ed25519', false, ['verify']);
    for (const line of lines) {
      const [, signer, encoded = ''] = line.split(' ');
      if (signer !== name) continue;
      const bytes = bytesOf(encoded);
      const keyId = [...bytes.slice(0, 4)].map(byte => byte.toString(16).padStart(2, '0')).join('');
      if (keyId === id) return crypto.subtle.verify('Ed25519', verifier, bytes.slice(4), signed);
    }
    return false;
  };
  const valid = await Promise.all(voters.map(hasValidSignature));
  return voters.filter((_, at) => valid[at]);
}

/** Verifies a consistency proof (RFC 9162, 2.1.4.2): the old tree must be a prefix of the new tree. */
async function isConsistent(old: Checkpoint, current: Checkpoint, proof: Bytes[]): Promise<boolean> {
  if (old.size === current.size) return !proof.length && isSame(old.root, current.root);
  if (!old.size) return true;
  // If the old tree's size is a power of two, its root is a node of the new tree.
  const path = Number.isInteger(Math.log2(old.size)) ? [old.root, ...proof] : proof;
  let [at, last] = [old.size - 1, current.size - 1];
  const up = (): void => {
    at = Math.floor(at / 2);
    last = Math.floor(last / 2);
  };
  while (at % 2) up();
  const [first, ...others] = path;
  if (!first) return false;
  let [before, after] = [first, first];
  for (const other of others) {
    if (!last) return false;
    if (at % 2 || at === last) {
      before = await hashNode(other, before);
      after = await hashNode(other, after);
      while (at && !(at % 2)) up();
    } else {
      after = await hashNode(after, other);
    }
    up();
  }
  return !last && isSame(before, old.root) && isSame(after, current.root);
}

async function hashNode(left: Bytes, valid: Bytes): Promise<Bytes> {
  return new Uint8Array(await crypto.subtle.digest('SHA-256', Uint8Array.from([1, ...left, ...valid])));
}
