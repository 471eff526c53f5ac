// An overview of the cluster's health for operators.
import { CircleAlert, CircleCheck } from 'lucide';
import type { ComponentChildren, VNode } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import type { GetClusterStatusResponseJson, NodeJson } from '../../gen/hansard/v1/cluster_pb.ts';
import { formatSize } from '../../model/size.ts';
import { Busiest } from '../busiest/busiest.tsx';
import { isOperator } from '../server.ts';
import { call } from '../session.ts';
import { Icon } from '../ui/icon.tsx';
import { Page } from '../ui/page.tsx';
import { Loading } from '../ui/states.tsx';
import { t } from '../words.ts';
import { nodesOf, type Problem, problemsOf } from './problems.ts';
import { Storage } from './storage.tsx';
import { serviceProblems } from './waiting.ts';

const POLL_MS = 3000;

export function Cluster(): VNode {
  const [status, setStatus] = useState<GetClusterStatusResponseJson>();
  useEffect(() => {
    let isLoading = false;
    const load = async (): Promise<void> => {
      if (isLoading) return;
      isLoading = true;
      await call<GetClusterStatusResponseJson>('ClusterService/GetClusterStatus', {}).then(setStatus, stop);
      isLoading = false;
    };
    const timer = setInterval(() => document.hidden || load(), POLL_MS);
    const stop = (): void => clearInterval(timer);
    void load();
    return stop;
  }, []);
  if (!status) return <Page title={t('cluster')}>{<Loading />}</Page>;
  const nodes = nodesOf(status);
  const sites = [...Map.groupBy(nodes, ({ site = '' }) => site)].sort(([a], [b]) => a.localeCompare(b));
  const problems = [...problemsOf(status), ...serviceProblems.value];
  return (
    <Page title={t('cluster')}>
      <Health problems={problems}>
        <p>{t('well-text', { nodes: nodes.length, shards: status.shards?.length ?? 0 })}</p>
      </Health>
      <div class="sites">
        {sites.map(([site, nodes]) => (
          <section key={site}>
            <h2>{site}</h2>
            <ul>
              {nodes.map(node => (
                <NodeCard key={node.id} node={node} />
              ))}
            </ul>
          </section>
        ))}
      </div>
      <dl class="facts">
        <dt>{t('feature-level')}</dt>
        <dd>
          {status.level}
          {status.upgradeWaitsFor && <small>{status.upgradeWaitsFor}</small>}
        </dd>
        <dt>{t('cluster-id')}</dt>
        <dd>
          <code>{status.cluster}</code>
        </dd>
      </dl>
      {isOperator.value && <Storage />}
      {isOperator.value && <Busiest />}
    </Page>
  );
}

export function Health({ problems, children }: { problems: readonly Problem[]; children?: ComponentChildren }): VNode {
  return (
    <section class={problems.length ? 'health bad' : 'health'}>
      <Icon of={problems.length ? CircleAlert : CircleCheck} size={24} />
      <div>
        <h2>{problems.length ? t('worries', { worries: problems.length }) : t('all-well')}</h2>
        {problems.length > 0 ? (
          <ul>
            {problems.map(([messageId, args]) => (
              <li key={messageId + Object.values(args ?? {})}>{t(messageId, args)}</li>
            ))}
          </ul>
        ) : (
          children
        )}
      </div>
    </section>
  );
}

function NodeCard({ node }: { node: NodeJson }): VNode {
  return (
    <li class={node.reachable ? 'node' : 'node away'}>
      <h3>
        <span class={node.reachable ? 'dot available' : 'dot gone'} /> {node.name}
      </h3>
      <dl>
        <dt>{t('node-state')}</dt>
        <dd>{t('node', { state: node.reachable ? (node.state ?? '') : 'away' })}</dd>
        <dt>{t('leads')}</dt>
        <dd>{t('leads-of', { leaders: node.leaders ?? 0, voters: node.voters ?? 0 })}</dd>
        {node.diskFree && (
          <>
            <dt>{t('disk')}</dt>
            <dd>{t('disk-free', { size: formatSize(Number(node.diskFree)) })}</dd>
          </>
        )}
        <dt>{t('release')}</dt>
        <dd>{node.release || '–'}</dd>
      </dl>
    </li>
  );
}
