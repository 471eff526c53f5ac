// The sidebar: the user's conversations with their unread counts, and the navigation.
import { Search, SquarePen } from 'lucide';
import type { VNode } from 'preact';
import { useEffect, useMemo, useRef, useState } from 'preact/hooks';
import { arrange, isHighlighted, RECENT_DMS } from '../../model/sidebar.ts';
import { organise } from '../organise/open.ts';
import { palette } from '../palette.tsx';
import { preferences } from '../preferences.ts';
import { roomsByTitle } from '../room/title.tsx';
import { route } from '../route.ts';
import { canSearch, hasLevel2, hasLevel3 } from '../server.ts';
import { roomOf } from '../session.ts';
import { branding, readSignInMethods } from '../sign-in-methods.ts';
import { Icon } from '../ui/icon.tsx';
import { commandKey, focusNext } from '../ui/keys.ts';
import { Logo } from '../ui/logo.tsx';
import { t } from '../words.ts';
import { writingExtras } from '../writing/lazy.ts';
import { AskToNotify, PendingLinks, UserFooter } from './foot.tsx';
import { IconButton, PageLinks, RoomLink } from './links.tsx';
import { Section } from './section.tsx';

/** The sections follow the route after the next paint, which keeps clicks responsive. Links follow it at once. */
export function Sidebar(): VNode {
  const current = route()[1];
  const [opened, setOpened] = useState(current);
  useEffect(() => setOpened(current), [current]);
  return useMemo(() => <SidebarContent opened={opened} />, [opened]);
}

function SidebarContent({ opened }: { opened: string | undefined }): VNode {
  const nav = useRef<HTMLElement>(null);
  const [allDms, setAllDms] = useState(false);
  const { company, logo } = branding.value;
  useEffect(() => void readSignInMethods().catch(() => undefined), []);
  const layout = preferences.value;
  const extras = writingExtras.value;
  const all = roomsByTitle.value.map(room => roomOf(room.id).peek() ?? room);
  const open = all.find(({ id }) => id === opened);
  const here = open?.id;
  const wasUnread = useMemo(() => open !== undefined && isHighlighted(open), [here]);
  const sections = arrange(all, layout, { openRoom: here, wasUnread, allDms });
  const firstStop = here ?? sections.flatMap(({ rooms }) => rooms)[0]?.id;
  // Scroll the open room into view, and again after the page links have appeared and taken up space.
  useEffect(() => {
    nav.current?.querySelector('[aria-current]')?.scrollIntoView({ block: 'nearest' });
  }, [here, hasLevel2.value, hasLevel3.value]);
  return (
    <div class="sidebar">
      {(company || logo) && (
        <div class="company">
          {logo && <Logo />}
          <span class="name">{company}</span>
        </div>
      )}
      <div class="sidebar-head">
        <button type="button" class="jump" onClick={() => (palette.value = true)}>
          <Icon of={Search} size={16} />
          <span>{t(canSearch.value ? 'search-or-jump' : 'jump')}</span>
          <kbd>{commandKey('K')}</kbd>
        </button>
        <IconButton label={t('new-message')} icon={SquarePen} onClick={() => organise({ kind: 'new-message' })} />
      </div>
      <PageLinks />
      <div class="room-lists">
        <nav ref={nav} aria-label={t('rooms')} onKeyDown={event => focusNext(event, nav.current, 'a')}>
          {sections.map(({ id, name, rooms, hidden }) => (
            <Section key={id} id={id} name={name}>
              <ul>
                {rooms.map(({ id }) => (
                  <RoomLink key={id} id={id} isTabStop={id === firstStop} />
                ))}
              </ul>
              {id === 'direct' && !layout.folded.includes(id) && (allDms ? rooms.length > RECENT_DMS : hidden > 0) && (
                <button type="button" class="link" aria-expanded={allDms} onClick={() => setAllDms(!allDms)}>
                  {t('more-talks', { hidden })}
                </button>
              )}
            </Section>
          ))}
        </nav>
        {extras && <extras.OutOfSight nav={nav} sections={sections} />}
      </div>
      <PendingLinks />
      <AskToNotify />
      <UserFooter />
    </div>
  );
}
