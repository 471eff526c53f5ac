// Copies everything that a user wrote in a period into new collections. After a failure or a cancellation, `run`
// resumes with the step that did not finish.
import type { ListAuthoredResponseJson, MessagePlaceJson } from '../gen/hansard/v1/audit_pb.ts';
import { generateId } from '../shared/id.ts';
import { isFinal } from './retries.ts';

const PAGE = 1000;
/** The most messages that one request can collect. */
export const BATCH = 100;
/** Half of what a collection can hold, because a router limits the size of an archive and the time to build it. */
const PART_SIZE = 5000;

export interface Part {
  name: string;
  size: number;
}

export interface Plan {
  look: { case?: string; reason?: string };
  wanted: { person: string; from: string | undefined; until: string | undefined };
  /** Names a collection. `copy` and `part` count from 1, and `copy` is above 1 if the name is already in use. */
  nameOf(which: { copy: number; part: number; parts: number }): string;
  /** A collection cannot be deleted, so its note says whether it is complete. */
  notes: { incomplete: string; complete: string };
}

export interface Server {
  call<Result>(method: string, body: object): Promise<Result>;
  collectionNames(): Promise<string[]>;
}

export class UserExport {
  /** Undefined until all entries are listed. */
  parts: Part[] | undefined;
  collected = 0;
  isComplete = false;
  private readonly places: MessagePlaceJson[] = [];
  /** Undefined after the last page. */
  private pageToken: string | undefined = '';
  /** The changes that remain. Each keeps its request id for as long as its outcome is unknown. */
  private readonly changes: { method: string; body: object; requestId: string; size: number }[] = [];

  constructor(
    private readonly plan: Plan,
    private readonly server: Server,
  ) {}

  get found(): number {
    return this.places.length;
  }

  /** Once `signal` is aborted, this run changes nothing more, so the next run need not wait for it. */
  async run(signal: AbortSignal, onProgress: () => void): Promise<void> {
    const { look, wanted } = this.plan;
    while (this.pageToken !== undefined) {
      const body = { look, ...wanted, pageSize: PAGE, pageToken: this.pageToken };
      const page: ListAuthoredResponseJson = await this.server.call('AuditService/ListAuthored', body);
      signal.throwIfAborted();
      this.places.push(...(page.messages ?? []));
      this.pageToken = page.nextPageToken || undefined;
      onProgress();
    }
    if (!this.parts) {
      const taken = await this.server.collectionNames();
      signal.throwIfAborted();
      this.parts = this.freeNames(new Set(taken)).map((name, at) => this.planPart(name, at));
      onProgress();
    }
    for (let change = this.changes[0]; change; change = this.changes[0]) {
      try {
        await this.server.call(`AuditService/${change.method}`, { requestId: change.requestId, ...change.body });
      } catch (error) {
        if (isFinal(error) && !signal.aborted) change.requestId = generateId();
        throw error;
      }
      signal.throwIfAborted();
      this.changes.shift();
      this.collected += change.size;
      onProgress();
    }
    this.isComplete = true;
  }

  /** An existing collection is never reused, because its other messages would end up in the export. */
  private freeNames(taken: ReadonlySet<string>): string[] {
    const parts = Math.ceil(this.found / PART_SIZE);
    for (let copy = 1; ; copy++) {
      const names = Array.from({ length: parts }, (_, at) => this.plan.nameOf({ copy, part: at + 1, parts }));
      if (!names.some(name => taken.has(name))) return names;
    }
  }

  private planPart(name: string, index: number): Part {
    const { look, notes } = this.plan;
    const places = this.places.slice(index * PART_SIZE, (index + 1) * PART_SIZE);
    const add = (method: string, body: object, size = 0): void =>
      void this.changes.push({ method, body, requestId: generateId(), size });
    add('SaveCollection', { case: look.case, name, note: notes.incomplete });
    for (let start = 0; start < places.length; start += BATCH) {
      const messages = places.slice(start, start + BATCH);
      add('CollectMessages', { look, collection: name, messages }, messages.length);
    }
    add('SaveCollection', { case: look.case, name, note: notes.complete });
    return { name, size: places.length };
  }
}
