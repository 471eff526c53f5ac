import assert from 'node:assert/strict';
import type { TestContext } from 'node:test';
import { Cluster } from './cluster.ts';
import { People } from './people.ts';

/** Starts a small cluster and a browser for one test, whose users, policy or scopes other tests must not see. */
export async function ownCluster(
  context: TestContext,
  shards = 1,
  hasSearch = false,
  flags: string[] = [],
): Promise<{ cluster: Cluster; people: People }> {
  const search = hasSearch ? [] : ['--no-search'];
  const cluster = await Cluster.start(undefined, ['--nodes=1', `--shards=${shards}`, ...search, '--no-push', ...flags]);
  context.after(() => cluster.stop());
  const people = await People.start(cluster);
  context.after(() => people.browser.close());
  context.after(() => assert.deepEqual(people.errors, []));
  return { cluster, people };
}

/** Makes a call as alice that needs a second operator, and approves it as olga. */
export async function withApproval(cluster: Cluster, method: string, body: object): Promise<void> {
  cluster.makeOperator('olga');
  await cluster.personId('olga');
  const { act } = await cluster.call<{ act: { id: string } }>('alice', method, body);
  await cluster.call('olga', 'AccountService/ConfirmAct', { id: act.id });
}
