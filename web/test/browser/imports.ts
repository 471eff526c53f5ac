import type { Cluster } from './cluster.ts';

/** Requests and approves an import. Returns a function that calls its methods as the requesting operator. */
export async function approvedImport(cluster: Cluster) {
  cluster.makeOperator('olga');
  await cluster.personId('olga');
  const sha256 = 'ab'.repeat(32);
  const counts = { matchedUsers: '2', unmatchedUsers: '1', rooms: '3', messages: '154' };
  const manifest = {
    source: 'slack',
    workspace: 'T1',
    fileName: 'export.zip',
    sha256,
    mappingSha256: sha256,
    ...counts,
  };
  type Requested = { import: { number: string } };
  const { number } = (await cluster.call<Requested>('alice', 'ImportService/RequestImport', { manifest })).import;
  await cluster.call('olga', 'AccountService/ConfirmAct', { id: number });
  await cluster.waitApplied();
  return <Result>(method: string, body: object) =>
    cluster.call<Result>('alice', `ImportService/${method}`, { requestId: undefined, importNumber: number, ...body });
}
