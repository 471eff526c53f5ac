// The compliance pages: cases, conversations, legal holds, audit events and the notice. Only auditors and records
// officers need them, so they form a chunk with its own translations.
import '../../styles/record.css';
import type { VNode } from 'preact';
import { useEffect, useRef } from 'preact/hooks';
import { route } from '../route.ts';
import { isOfficer } from '../server.ts';
import { Page } from '../ui/page.tsx';
import { loadTranslations, t } from '../words.ts';
import { AuditEvents } from './audit-events.tsx';
import { Cases } from './cases.tsx';
import { Collections } from './collections.tsx';
import { Conversation } from './conversation.tsx';
import { Conversations } from './conversations.tsx';
import { Holds } from './holds.tsx';
import { NoticePage } from './notice-page.tsx';
import { Proofs } from './proofs.tsx';
import { Quarantine } from './quarantine.tsx';
import { Retention } from './retention.tsx';
import { Reviews } from './reviews.tsx';

await loadTranslations(import.meta.glob<string>('./words/*.ftl', { query: '?raw', import: 'default' }));

/** `name` is the second segment of the URL. The first tab that the user may see is the fallback. */
const TABS: { name: string; forOfficers: boolean; page: () => VNode }[] = [
  { name: 'talks', forOfficers: false, page: () => <Conversations /> },
  { name: 'collections', forOfficers: false, page: () => <Collections /> },
  { name: 'reviews', forOfficers: false, page: () => <Reviews /> },
  { name: 'cases', forOfficers: false, page: () => <Cases /> },
  { name: 'proofs', forOfficers: false, page: () => <Proofs /> },
  { name: 'holds', forOfficers: true, page: () => <Holds /> },
  { name: 'keeping', forOfficers: true, page: () => <Retention /> },
  { name: 'quarantine', forOfficers: true, page: () => <Quarantine /> },
  { name: 'looks', forOfficers: true, page: () => <AuditEvents /> },
  { name: 'notice', forOfficers: true, page: () => <NoticePage /> },
];

export function Record(): VNode {
  const [, requested = isOfficer.value ? 'cases' : 'talks', room] = route();
  if (requested === 'talks' && room) return <Conversation key={room} room={room} />;
  const tabs = TABS.filter(({ forOfficers }) => isOfficer.value || !forOfficers);
  const current = tabs.find(({ name }) => name === requested) ?? tabs[0];
  return (
    <Page title={t('record')}>
      <Tabs names={tabs.map(({ name }) => name)} current={current?.name ?? ''} />
      {current?.page()}
    </Page>
  );
}

function Tabs({ names, current }: { names: string[]; current: string }): VNode {
  const nav = useRef<HTMLElement>(null);
  // On a phone, the current tab may be scrolled out of view.
  useEffect(() => {
    nav.current?.querySelector('[aria-current]')?.scrollIntoView({ block: 'nearest', inline: 'center' });
  }, [current]);
  return (
    <nav ref={nav} class="tabs" aria-label={t('record')}>
      {names.map(name => (
        <a key={name} href={`/record/${name}`} aria-current={name === current ? 'page' : undefined}>
          {t(`tab-${name}`)}
        </a>
      ))}
    </nav>
  );
}
