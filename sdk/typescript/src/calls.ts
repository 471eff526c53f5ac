// Repeats each call until its outcome is known or its deadline has passed.
import { type DescMessage, fromBinary, type MessageShape } from '@bufbuild/protobuf';
import type { Any } from '@bufbuild/protobuf/wkt';
import type { EncodedRequest } from './encode.js';
import {
  type Fault,
  faultOf,
  HansardError,
  isRetryable,
  isUnknownOutcome,
  isUnstoredRefusal,
  refusal,
} from './errors.js';
import type { Reply } from './gen/hansard/v1/session_pb.js';
import type { Link } from './link.js';
import { backoffMs, type Timer } from './time.js';

/** The router's limit on calls in flight per session. Further calls wait for their turn. */
const MAX_IN_FLIGHT = 64;
/** Bounds the memory of a program that does not await its calls. A bot needs one call for each of 4,096 rooms. */
const MAX_PENDING = 16_384;

/** A unary method of a generated service, such as `RoomService.method.createRoom` from `hansard/v1`. */
export interface Method<Input extends DescMessage, Output extends DescMessage> {
  readonly name: string;
  readonly parent: { readonly typeName: string };
  readonly methodKind: 'unary';
  readonly input: Input;
  readonly output: Output;
}

export type ProvisionalHandler = (method: string, requestId: string | undefined) => void;

interface Call extends EncodedRequest {
  method: string;
  resolve(body: Any): void;
  reject(error: HansardError): void;
  attempts: number;
  /** Whether an earlier attempt ended with an unknown outcome, and so may still be committed. */
  inDoubt?: boolean;
  lastFault?: Fault;
  deadline?: Timer;
  retry?: Timer;
}

export class Calls {
  readonly #link: Link;
  readonly #onProvisional: ProvisionalHandler | undefined;
  /** All unsettled calls, oldest first. */
  readonly #pending = new Set<Call>();
  /** The calls that wait for a session or a free slot. */
  #ready = new Set<Call>();
  /** This session's attempts by call number. An expired call stays here, because it occupies a slot at the router. */
  readonly #inFlight = new Map<bigint, Call>();
  #lastNumber = 0n;
  #isOnline = false;
  #endedBy: HansardError | undefined;

  constructor(link: Link, onProvisional?: ProvisionalHandler) {
    this.#link = link;
    this.#onProvisional = onProvisional;
  }

  async invoke<Output extends DescMessage>(
    { parent, name, output }: Method<DescMessage, Output>,
    request: EncodedRequest,
    deadlineMs: number,
  ): Promise<MessageShape<Output>> {
    return fromBinary(output, (await this.#submit(`${parent.typeName}/${name}`, request, deadlineMs)).value);
  }

  #submit(method: string, request: EncodedRequest, deadlineMs: number): Promise<Any> {
    return new Promise((resolve, reject) => {
      if (this.#endedBy) throw this.#endedBy;
      if (this.#pending.size >= MAX_PENDING) {
        throw new HansardError('invalid', `${MAX_PENDING} calls are pending: await some before you make more`);
      }
      const call: Call = { ...request, method, resolve, reject, attempts: 0 };
      if (Number.isFinite(deadlineMs)) call.deadline = setTimeout(() => this.#expire(call, deadlineMs), deadlineMs);
      this.#pending.add(call);
      this.#enqueue(call);
    });
  }

  up(): void {
    this.#isOnline = true;
    this.#flush();
  }

  down(): void {
    this.#isOnline = false;
    for (const call of this.#inFlight.values()) call.inDoubt = true;
    this.#inFlight.clear();
    for (const call of this.#pending) clearTimeout(call.retry);
    this.#ready = new Set(this.#pending);
  }

  onReply({ id, outcome, provisional }: Reply): void {
    const call = this.#inFlight.get(id);
    if (call && this.#pending.has(call)) {
      if (provisional) queueMicrotask(() => this.#onProvisional?.(call.method, call.requestId));
      if (outcome.case === 'body') this.#settle(call).resolve(outcome.value);
      else this.#onFault(call, faultOf(outcome.value));
    }
    this.#inFlight.delete(id);
    this.#flush();
  }

  /** Fails all calls. The outcome of a write that was already sent is unknown, whatever ended the client. */
  end(error: HansardError): void {
    this.#endedBy = error;
    for (const call of this.#pending) {
      const mayHaveEffect = call.attempts > 0 && call.requestId !== undefined;
      this.#settle(call).reject(mayHaveEffect ? unknownOutcome(call, error.message, error) : error);
    }
  }

  #onFault(call: Call, fault: Fault): void {
    call.lastFault = fault;
    if (isRetryable(fault)) {
      call.inDoubt ||= isUnknownOutcome(fault);
      call.retry = setTimeout(() => this.#enqueue(call), backoffMs(call.attempts - 1, fault.retryMs));
    } else if (call.inDoubt && call.requestId !== undefined && isUnstoredRefusal(fault)) {
      const why = `a retry was refused (${fault.reason}), but an earlier attempt may still take effect`;
      this.#settle(call).reject(unknownOutcome(call, why));
    } else {
      this.#settle(call).reject(refusal(fault, call.requestId));
    }
  }

  #expire(call: Call, deadlineMs: number): void {
    // The router's own message is omitted, because its verdict covers only the last attempt.
    const cause = this.#isOnline ? (call.lastFault?.reason ?? 'no response') : this.#link.lastFailure;
    this.#settle(call).reject(unknownOutcome(call, `no result within ${deadlineMs} ms (${cause})`));
  }

  #enqueue(call: Call): void {
    this.#ready.add(call);
    this.#flush();
  }

  #flush(): void {
    for (const call of this.#ready) {
      if (!this.#isOnline || this.#inFlight.size >= MAX_IN_FLIGHT) return;
      const id = ++this.#lastNumber;
      call.attempts++;
      this.#ready.delete(call);
      this.#inFlight.set(id, call);
      this.#link.send({ case: 'call', value: { id, method: call.method, body: call.body } });
    }
  }

  #settle(call: Call): Call {
    clearTimeout(call.deadline);
    clearTimeout(call.retry);
    this.#pending.delete(call);
    this.#ready.delete(call);
    return call;
  }
}

function unknownOutcome({ method, requestId, lastFault }: Call, why: string, cause?: HansardError): HansardError {
  const advice = requestId ? `repeat it with the request id ${requestId}` : 'try again';
  const message = `the outcome of ${method} is unknown: ${why}; ${advice}`;
  return new HansardError('unknown', message, { ...lastFault, requestId, cause });
}
