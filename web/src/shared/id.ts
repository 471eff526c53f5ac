/**
 * 128 bits as the routers write them: the millisecond, and 80 random ones. Nodes need not look for an id that is above
 * all that its sender has used. Works without https too, where `crypto.randomUUID` is missing.
 */
export function drawId(now: number = Date.now()): string {
  return Math.max(now, 0).toString(16).padStart(12, '0') + hex(crypto.getRandomValues(new Uint8Array(10)));
}

export function hex(bytes: Uint8Array): string {
  return [...bytes].map(byte => byte.toString(16).padStart(2, '0')).join('');
}
