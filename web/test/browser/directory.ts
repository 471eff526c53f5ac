import assert from 'node:assert/strict';
import { createHash, randomBytes } from 'node:crypto';
import type { Cluster } from './cluster.ts';

/** Creates a user or group through SCIM, as the company's directory would, or replaces the one with this id. */
export async function provision(cluster: Cluster, kind: 'User' | 'Group', fields: object, id?: string): Promise<void> {
  const secret = randomBytes(32);
  const secretHash = createHash('sha256').update(secret).digest('base64');
  const expires = new Date(Date.now() + 3_600_000).toISOString();
  await cluster.call('alice', 'AccountService/CreateToken', {
    secretHash,
    label: 'directory',
    expires,
    scopes: ['provision'],
  });
  const response = await fetch(`${cluster.routerUrl(0)}/scim/v2/${kind}s${id ? `/${id}` : ''}`, {
    method: id ? 'PUT' : 'POST',
    headers: {
      authorization: `Bearer hansard_${secret.toString('base64url')}`,
      'content-type': 'application/scim+json',
    },
    body: JSON.stringify({ schemas: [`urn:ietf:params:scim:schemas:core:2.0:${kind}`], ...fields }),
  });
  assert.equal(response.status, id ? 200 : 201, await response.text());
}
