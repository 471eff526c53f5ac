// Sends the messages that a closed page left in the outbox. A page may be sending them concurrently, which is safe:
// both preserve each room's order and use the same request ids.
import type { GetPeopleResponseJson } from '../gen/hansard/v1/person_pb.ts';
import type { CommitJson } from '../gen/hansard/v1/room_pb.ts';
import type { Unsent } from '../shared/messages.ts';
import { toKept } from '../shared/provisional.ts';
import { isTooOld } from '../shared/request-age.ts';
import { closeNotifications, isPageVisible, readSetup, showNotification } from './notifications.ts';
import { connect } from './router.ts';

const TAG = 'unsent';

const result = <Value>(request: IDBRequest<Value>): Promise<Value> =>
  new Promise((resolve, reject) => {
    request.onsuccess = () => resolve(request.result);
    request.onerror = () => reject(request.error);
  });

/** Throws while messages remain unsent, so that the browser retries. */
export async function flush(): Promise<void> {
  // A visible page sends its own outbox.
  if (await isPageVisible()) throw new Error('a page is open');
  const opening = indexedDB.open('hansard');
  // Only shared/store.ts may create the database.
  opening.onupgradeneeded = () => opening.transaction?.abort();
  const db = await result(opening);
  const store = (): IDBObjectStore => db.transaction('unsent', 'readwrite').objectStore('unsent');
  const waiting = (await result<Unsent[]>(store().getAll())).filter(({ refused, keptSince }) => !refused && !keptSince);
  const [stuck] = waiting.length ? await send(waiting, store).catch(() => waiting.map(({ room }) => room)) : [];
  db.close();
  if (stuck) {
    const { words } = await readSetup();
    if (words) await showNotification({ tag: TAG, body: words.unsent, data: `/rooms/${stuck}`, renotify: false });
    throw new Error('message not sent');
  }
  await closeNotifications(TAG);
}

/**
 * Returns the rooms that still have unsent messages. Refusals, old requests and those that need two calls are left to
 * the page.
 */
async function send(waiting: Unsent[], store: () => IDBObjectStore): Promise<Iterable<string>> {
  const { call } = await connect();
  const { people } = await call<GetPeopleResponseJson>('PersonService/GetPeople', {});
  const stuck = new Set<string>();
  for (const unsent of waiting) {
    const { id, person, room, method, body, order = 0 } = unsent;
    if (person !== people?.[0]?.id || stuck.has(room)) continue;
    const response =
      !isTooOld(unsent.written) &&
      !body.acknowledgeBy &&
      !body.cancels &&
      (await call<{ commit?: CommitJson }>(method, { ...body, requestId: id, room }).catch(() => undefined));
    if (!response) {
      stuck.add(room);
      continue;
    }
    const kept = toKept(unsent, response.commit);
    // A page may have removed the entry meanwhile, for example at sign-out.
    const stored = await result(store().openCursor(order));
    if (stored) await (kept ? result(stored.update(kept)) : result(stored.delete()));
  }
  return stuck;
}
