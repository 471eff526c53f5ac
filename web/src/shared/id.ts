/**
 * Generates a 128-bit id in the routers' format: a millisecond timestamp and 80 random bits. Nodes can skip the
 * duplicate check for an id above all of the sender's earlier ids. Unlike `crypto.randomUUID`, this works without
 * HTTPS.
 */
export function generateId(now: number = Date.now()): string {
  return Math.max(now, 0).toString(16).padStart(12, '0') + hex(crypto.getRandomValues(new Uint8Array(10)));
}

export function hex(bytes: Uint8Array): string {
  return [...bytes].map(byte => byte.toString(16).padStart(2, '0')).join('');
}
