// The directory of users, groups and custom emoji. It is a separate chunk with its own translations.
import './colleagues.css';
import type { VNode } from 'preact';
import { queryParams } from '../route.ts';
import { hasLevel3 } from '../server.ts';
import { me, personOf } from '../session.ts';
import { Page } from '../ui/page.tsx';
import { loadTranslations, t } from '../words.ts';
import { EmojiTab } from './emoji-tab.tsx';
import { GroupsTab } from './groups-tab.tsx';
import { PeopleTab } from './people-tab.tsx';

export { OwnAvatar, RemoveAvatar } from './avatar.tsx';

await loadTranslations(import.meta.glob<string>('./words/*.ftl', { query: '?raw', import: 'default' }));

const TABS = [
  { name: 'people', Tab: PeopleTab },
  { name: 'groups', Tab: GroupsTab },
  { name: 'emoji', Tab: EmojiTab },
] as const;

export function Colleagues(): VNode {
  const hasTabs = hasLevel3.value && personOf(me.value).value?.zone !== 'ZONE_OUTSIDE';
  const current = TABS.find(({ name }) => name === queryParams().get('tab')) ?? TABS[0];
  return (
    <Page title={t('directory')}>
      <div class="directory">
        {hasTabs && (
          <nav aria-label={t('directory')}>
            {TABS.map(({ name }) => (
              <a key={name} href={`/directory?tab=${name}`} aria-current={name === current.name ? 'page' : undefined}>
                {t(`tab-directory-${name}`)}
              </a>
            ))}
          </nav>
        )}
        <current.Tab />
      </div>
    </Page>
  );
}
