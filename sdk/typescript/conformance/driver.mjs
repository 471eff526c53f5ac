// @ts-check
// Connects the conformance suite in tests/conformance to this SDK. It uses only the public API, so that it can also run
// against an installed package.
import { readFile } from 'node:fs/promises';
import { connect, HansardError, replyId, runBot } from 'hansard';
import { RoomService } from 'hansard/v1';

/**
 * @import { Client, Event, Follow, Gap, Message } from 'hansard'
 * @typedef {object} Request Each operation has only some of the fields.
 * @property {number} id
 * @property {string} op
 * @property {string} client
 * @property {string[]} urls
 * @property {string} [token]
 * @property {string} token_file
 * @property {number} [deadline_ms]
 * @property {string} room
 * @property {string} text
 * @property {string} name
 * @property {string} [request_id]
 * @property {number} [thread_seq]
 * @property {number} after_seq
 * @property {number} count
 * @property {number} seq
 * @property {number} n
 * @property {boolean} [hang]
 */

/** @type {Map<string, Client>} */
const clients = new Map();
/** @type {Map<string, Follow<Event | Gap>>} */
const follows = new Map();

/** @param {object} line */
function print(line) {
  const json = JSON.stringify(line, (_, value) => (typeof value === 'bigint' ? Number(value) : value));
  process.stdout.write(`${json}\n`);
}

/** @param {Request} request */
function clientOf({ client }) {
  const found = clients.get(client);
  if (!found) throw new Error(`no client is named ${client}`);
  return found;
}

/** @param {Event | Gap} entry */
function item(entry) {
  if (entry.$typeName === 'hansard.v1.Gap') return { kind: 'gap', seq: entry.fromSeq, to_seq: entry.toSeq };
  return { seq: entry.seq, kind: entry.kind, sender: entry.sender, text: entry.text, thread_seq: entry.threadSeq };
}

/** @param {unknown} error */
function failure(error) {
  if (!(error instanceof HansardError)) throw error;
  return {
    kind: error.kind,
    reason: error.reason ?? null,
    request_id: error.requestId ?? null,
    message: error.message,
  };
}

/**
 * @param {Message} message
 * @param {boolean | undefined} hangs
 */
async function handle({ room, seq, text, reply }, hangs) {
  print({ notice: 'handling', room, seq });
  if (text === 'throw') throw new Error('the handler was asked to throw');
  if (text === 'twice') {
    await reply('first');
    await reply('second');
  } else if (text === 'hang') {
    await reply(`hung ${process.pid}`);
    if (!hangs) return;
    print({ notice: 'hanging', room, seq });
    await new Promise(() => {});
  } else {
    await reply(`re: ${text}`);
  }
}

/** @type {Record<string, (request: Request) => Promise<object>>} */
const operations = {
  async connect({ client: name, urls, token, token_file, deadline_ms }) {
    const provider = () => readFile(token_file, 'utf8');
    const client = await connect({ url: urls, token: token ?? provider, deadlineMs: deadline_ms ?? undefined });
    clients.set(name, client);
    return { person: client.person };
  },
  async close(request) {
    clientOf(request).close();
    return {};
  },
  async send(request) {
    const options = { requestId: request.request_id, threadSeq: request.thread_seq ?? 0 };
    const { seq, requestId } = await clientOf(request).send(request.room, request.text, options);
    return { seq, request_id: requestId };
  },
  async create_room(request) {
    const fields = { name: request.name, requestId: request.request_id };
    const { room } = await clientOf(request).call(RoomService.method.createRoom, fields);
    return { room: room?.id };
  },
  async history(request) {
    const events = [];
    for await (const event of clientOf(request).history(request.room, request.after_seq)) events.push(item(event));
    return { events };
  },
  async follow(request) {
    const key = `${request.client} ${request.room}`;
    void follows.get(key)?.return();
    follows.set(key, clientOf(request).follow(request.room, request.after_seq, { gaps: true }));
    return {};
  },
  async next({ client, room, count }) {
    const follow = follows.get(`${client} ${room}`);
    const items = [];
    try {
      while (items.length < count) {
        const next = await follow?.next();
        if (!next || next.done) throw new HansardError('closed', 'the follow has ended');
        items.push(item(next.value));
      }
      return { items };
    } catch (error) {
      return { items, end: failure(error) };
    }
  },
  async reply_id({ room, seq, n }) {
    return { request_id: await replyId(room, seq, n) };
  },
  async bot(request) {
    return runBot(clientOf(request), message => handle(message, request.hang), {
      onError: (error, room, message) =>
        message ? print({ notice: 'failed', room, seq: message.seq }) : console.error(room, error),
    });
  },
};

/** @param {Request} request */
async function serve(request) {
  try {
    const operation = operations[request.op];
    if (!operation) throw new Error(`unknown operation ${request.op}`);
    print({ id: request.id, ok: await operation(request) });
  } catch (error) {
    print({ id: request.id, error: failure(error) });
  }
}

// `readline` would also split at U+2028, which JSON strings may contain.
let partial = '';
for await (const chunk of process.stdin.setEncoding('utf8')) {
  const lines = (partial + chunk).split('\n');
  partial = lines.pop() ?? '';
  for (const line of lines) void serve(JSON.parse(line));
}
process.stdout.write('', () => process.exit(0));
