// The servers that the policy allows webhooks to send messages to.
import type { VNode } from 'preact';
import { parsePolicy } from '../../model/policy.ts';
import { t } from '../words.ts';

export function HookTargets({ text }: { text: string }): VNode | null {
  const { hookTargets } = parsePolicy(text);
  if (!hookTargets.length) return null;
  return (
    <section>
      <h2>{t('targets')}</h2>
      <p class="quiet">{t('targets-text')}</p>
      <ul class="lines">
        {hookTargets.map(({ address, networks, allowsHttp, isInternal }, at) => (
          <li key={at}>
            <div>
              <strong>{address}</strong>
              <span class={isInternal ? 'tag' : 'tag outsider'}>{t(isInternal ? 'target-internal' : 'outsider')}</span>
              <small>
                {t(allowsHttp ? 'target-http' : 'target-https')}
                {networks.length > 0 && ` · ${t('target-networks', { networks: networks.join(', ') })}`}
              </small>
            </div>
          </li>
        ))}
      </ul>
    </section>
  );
}
