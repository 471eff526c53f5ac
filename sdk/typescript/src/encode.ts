// Checks and encodes a request once, so that every attempt sends the same bytes.
import { create, type DescMessage, type MessageInitShape } from '@bufbuild/protobuf';
import { type Any, anyPack } from '@bufbuild/protobuf/wkt';
import { HansardError, messageOf } from './errors.js';
import { newRequestId } from './ids.js';

/** A router ends the session if a frame exceeds 64 KiB. The rest of a `call` frame takes less than 256 bytes. */
const MAX_BODY_BYTES = 65_536 - 256;

export interface EncodedRequest {
  body: Any;
  /** Undefined if the method has no request id. */
  requestId: string | undefined;
}

/** Encodes a request, and generates its request id if it needs one. Does not modify `init`. */
export function encodeRequest<Schema extends DescMessage>(
  schema: Schema,
  init: MessageInitShape<Schema>,
): EncodedRequest {
  const fields: Record<string, unknown> = { ...init };
  let requestId: string | undefined;
  if (schema.field.requestId) {
    requestId = String(fields.requestId || newRequestId());
    fields.requestId = requestId;
  }
  let body: Any;
  try {
    checkNames(schema, fields);
    checkText(fields, 'request');
    body = anyPack(schema, create(schema, fields as MessageInitShape<Schema>));
  } catch (error) {
    throw new HansardError('invalid', `invalid ${schema.name}: ${messageOf(error)}`, { cause: error });
  }
  if (body.value.length > MAX_BODY_BYTES) {
    const sizes = `${body.value.length} bytes, but a session carries at most ${MAX_BODY_BYTES}`;
    throw new HansardError('invalid', `the ${schema.name} has ${sizes}: shorten it`);
  }
  return { body, requestId };
}

/** Without this check, a misspelt field in a JavaScript program would be dropped silently. */
function checkNames(schema: DescMessage, fields: Record<string, unknown>): void {
  const names = schema.members.map(member => member.localName);
  const unknown = Object.keys(fields).find(name => !name.startsWith('$') && !names.includes(name));
  if (unknown) throw new Error(`there is no field \`${unknown}\`; the fields are: ${names.join(', ')}`);
}

/** UTF-8 cannot represent half of a surrogate pair, and the encoder would replace it silently. */
function checkText(value: unknown, name: string): void {
  if (typeof value === 'string' && /\p{Surrogate}/u.test(value)) {
    throw new Error(`\`${name}\` contains half of a surrogate pair: do not split a string inside a character`);
  }
  if (typeof value === 'object' && value !== null && !ArrayBuffer.isView(value)) {
    for (const [key, inner] of Object.entries(value)) checkText(inner, Array.isArray(value) ? name : key);
  }
}
