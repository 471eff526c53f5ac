// The root component: the sign-in page, or the sidebar next to the current page.
import { WifiOff } from 'lucide';
import type { VNode } from 'preact';
import { useEffect } from 'preact/hooks';
import { addressedCount } from '../model/sidebar.ts';
import { isUnlisted } from '../shared/messages.ts';
import { blockedPerson, refusedAccess } from './blocked.ts';
import { CallOverlays, callSettings } from './calls/lazy.ts';
import { creating } from './creating.ts';
import { IsolationBanner } from './offices/lazy.ts';
import { organising } from './organise/open.ts';
import { Palette, palette } from './palette.tsx';
import { isOutdated } from './release.ts';
import { showError } from './room/actions.ts';
import { RoomPage } from './room/room-page.tsx';
import { titleOf } from './room/title.tsx';
import { navigate, queryParams, route } from './route.ts';
import { reminding } from './saved.ts';
import { canSearch } from './server.ts';
import { link, me, office, question, roomOf, rooms, roomsKnown, sumOverRooms, unsent } from './session.ts';
import { shortcuts } from './shortcuts.ts';
import { Sidebar } from './sidebar/sidebar.tsx';
import { SignIn } from './sign-in.tsx';
import { branding } from './sign-in-methods.ts';
import { isEditingStatus, pendingAvailability } from './status-menu.tsx';
import { Icon } from './ui/icon.tsx';
import { hasCommand, isMac, isNarrow, letterOf } from './ui/keys.ts';
import { lazy } from './ui/lazy.tsx';
import { Loading } from './ui/states.tsx';
import { Toast } from './ui/toast.tsx';
import { markAllRead } from './unread.ts';
import { t } from './words.ts';
import { DraftsPage } from './writing/lazy.ts';

const Browse = lazy(async () => (await import('./more.ts')).Browse);
const OrganiseDialog = lazy(async () => (await import('./more.ts')).OrganiseDialog, true);
const Inbox = lazy(async () => (await import('./more.ts')).Inbox);
const Threads = lazy(async () => (await import('./threads/threads.tsx')).Threads);
const SavedPage = lazy(async () => (await import('./more.ts')).SavedPage);
const Search = lazy(async () => (await import('./more.ts')).Search);
const Settings = lazy(async () => (await import('./more.ts')).Settings);
const Colleagues = lazy(async () => (await import('./colleagues/colleagues.tsx')).Colleagues);
const Cluster = lazy(async () => (await import('./operate/operate.tsx')).Cluster);
const Contacts = lazy(async () => (await import('./operate/operate.tsx')).Contacts);
const AbsenceDialog = lazy(async () => (await import('./more.ts')).AbsenceDialog, true);
const StatusDialog = lazy(async () => (await import('./status/status-dialog.tsx')).StatusDialog, true);
const NewRoom = lazy(async () => (await import('./more.ts')).NewRoom, true);
const BlockedDialog = lazy(async () => (await import('./more.ts')).BlockedDialog, true);
const QuestionDialog = lazy(async () => (await import('./more.ts')).QuestionDialog, true);
const RemindDialog = lazy(async () => (await import('./more.ts')).RemindDialog, true);
const ShortcutsDialog = lazy(async () => (await import('./more.ts')).ShortcutsDialog, true);
const Notice = lazy(async () => (await import('./more.ts')).Notice);
const Record = lazy(async () => (await import('./record/record.tsx')).Record);
const Rules = lazy(async () => (await import('./operate/operate.tsx')).Rules);
const PendingPage = lazy(async () => (await import('./operate/operate.tsx')).PendingPage);
const People = lazy(async () => (await import('./operate/operate.tsx')).People);
const Join = lazy(async () => (await import('./more.ts')).Join);
const Welcome = lazy(async () => (await import('./more.ts')).Welcome);
const RoomAccessDialog = lazy(async () => (await import('./guests/room-access.tsx')).RoomAccessDialog, true);

const LAST_ROOM_KEY = 'hansard.last-room';

export function App(): VNode {
  if (route()[0] === 'join') return <Join />;
  if (link.value === 'signed-out') return <SignIn />;
  if (link.value === 'notice') return <Notice />;
  // On a phone, the room list is the start page unless it is empty.
  const isAtHome = !route().length && !(roomsKnown.value && !rooms.value.length);
  return (
    <div class={isAtHome ? 'app at-home' : route().length ? 'app' : 'app welcome'}>
      <Title />
      <Keys />
      <Offline />
      {me.value ? <Sidebar /> : <div class="sidebar" />}
      <div class="content">{me.value ? <Content /> : <Loading />}</div>
      {callSettings.value && <CallOverlays />}
      <Palette />
      {creating.value && <NewRoom />}
      {pendingAvailability.value && <AbsenceDialog />}
      {isEditingStatus.value && <StatusDialog />}
      {organising.value && <OrganiseDialog what={organising.value} />}
      {blockedPerson.value && <BlockedDialog />}
      {refusedAccess.value && <RoomAccessDialog {...refusedAccess.value} />}
      {question.value && <QuestionDialog />}
      {reminding.value && <RemindDialog place={reminding.value} />}
      {shortcuts.value && <ShortcutsDialog />}
      <Toast />
    </div>
  );
}

function Content(): VNode {
  const [page, id = '', at = '0'] = route();
  useEffect(() => {
    // Remember the open room. The write is deferred, because localStorage blocks on the disk.
    setTimeout(() => {
      try {
        if (page === 'rooms') localStorage.setItem(LAST_ROOM_KEY, id);
      } catch {
        // If the disk is full, the next visit just starts in another room.
      }
    });
  }, [page, id]);
  switch (page) {
    case 'rooms':
      return <RoomPage id={id} at={Number(at)} />;
    case 'browse':
      return <Browse />;
    case 'drafts':
      return <DraftsPage />;
    case 'directory':
      return <Colleagues />;
    case 'mentions':
      return <Inbox />;
    case 'threads':
      return <Threads />;
    case 'saved':
      return <SavedPage />;
    case 'search':
      return <Search />;
    case 'settings':
      return <Settings />;
    case 'contacts':
      return <Contacts />;
    case 'record':
      return <Record />;
    case 'people':
      return <People />;
    case 'rules':
      return <Rules />;
    case 'cluster':
      return <Cluster />;
    case 'waits':
      return <PendingPage />;
    default:
      return <Home />;
  }
}

/** Redirects to the last opened room. On a phone, the room list is the start page instead, except at `/?first`. */
function Home(): VNode {
  const known = rooms.value.filter(room => !isUnlisted(room));
  const last = localStorage.getItem(LAST_ROOM_KEY);
  const next = known.find(({ id }) => id === last) ?? known.find(({ archived }) => !archived) ?? known[0];
  useEffect(() => {
    if (next && (!isNarrow() || queryParams().has('first'))) navigate(`/rooms/${next.id}`, true);
  }, [next]);
  return !roomsKnown.value || next ? <Loading /> : <Welcome />;
}

function Offline(): VNode {
  const waiting = unsent.value.filter(({ refused }) => !refused).length;
  return (
    <div class="offline" role="status">
      {link.value === 'offline' && (
        <p>
          <Icon of={WifiOff} size={16} /> {t('offline', { waiting })}
        </p>
      )}
      {office.value?.alone && link.value === 'up' && <IsolationBanner />}
      {isOutdated.value && link.value === 'up' && (
        <p>
          {t('new-release')}{' '}
          <button type="button" class="link" onClick={() => location.reload()}>
            {t('reload')}
          </button>
        </p>
      )}
    </div>
  );
}

function Title(): null {
  const [page, id = ''] = route();
  const room = page === 'rooms' ? roomOf(id).value : undefined;
  const unread = sumOverRooms(addressedCount);
  const company = branding.value.company || 'Hansard';
  const title = room ? `${titleOf(room)} · ${company}` : company;
  useEffect(() => {
    document.title = unread ? `(${unread}) ${title}` : title;
  }, [title, unread]);
  return null;
}

function Keys(): null {
  useEffect(() => {
    const key = (event: KeyboardEvent): void => {
      if (hasCommand(event) && letterOf(event) === 'k') {
        event.preventDefault();
        palette.value = !palette.value;
      } else if (hasCommand(event) && event.key === '/') {
        event.preventDefault();
        shortcuts.value = !shortcuts.value;
      } else if (event.key === '/' && canSearch.value && !isTyping(event.target)) {
        event.preventDefault();
        navigate('/search');
        document.querySelector<HTMLElement>('.search-field input')?.focus();
      } else if (event.key === 'Escape' && event.shiftKey && !event.ctrlKey) {
        event.preventDefault();
        markAllRead().catch(showError);
      } else if (event.altKey && (event.key === 'ArrowDown' || event.key === 'ArrowUp') && !movesInText(event.target)) {
        event.preventDefault();
        openAdjacentRoom(event.key === 'ArrowDown' ? 1 : -1, event.shiftKey);
      }
    };
    addEventListener('keydown', key);
    return () => removeEventListener('keydown', key);
  }, []);
  return null;
}

function isTyping(target: EventTarget | null): boolean {
  return (target as Element).matches('input, textarea, select') || document.querySelector('dialog[open]') !== null;
}

/** On a Mac, Alt with an arrow key moves between the paragraphs of a text field. */
function movesInText(target: EventTarget | null): boolean {
  return isMac && target instanceof HTMLTextAreaElement && target.value !== '';
}

/** Opens the previous or next room in the sidebar. With `unread`, skips rooms without unread messages. */
function openAdjacentRoom(direction: 1 | -1, unread: boolean): void {
  const links = [...document.querySelectorAll<HTMLAnchorElement>(`.room-link${unread ? '.unread' : ''}`)];
  const at = links.findIndex(link => link.ariaCurrent === 'page');
  const next = links.at(at < 0 ? 0 : (at + direction) % links.length);
  if (next) navigate(next.pathname);
}
