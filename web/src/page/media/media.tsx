// Plays audio below its file, and shows video and PDFs in a dialog.
import './media.css';
import { effect, untracked } from '@preact/signals';
import { Download } from 'lucide';
import { render, type VNode } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import { formatSize } from '../../model/size.ts';
import { Refused } from '../../session/fault.ts';
import type { EventJson } from '../../shared/messages.ts';
import { download, fetchBlob } from '../files/opened.ts';
import { canUseCookie } from '../files/router.ts';
import type { Located } from '../files/viewer.tsx';
import { showError } from '../room/actions.ts';
import { messageOf } from '../room/open-room.ts';
import { route } from '../route.ts';
import { me, roomOf } from '../session.ts';
import { Dialog } from '../ui/dialog.tsx';
import { Icon } from '../ui/icon.tsx';
import { lazy } from '../ui/lazy.tsx';
import { Loading } from '../ui/states.tsx';
import { loadTranslations, t } from '../words.ts';
import { followRoom } from '../writing/reading.ts';
import type { MediaKind } from './lazy.ts';

const Pdf = lazy(async () => (await import('./pdf.tsx')).Pdf);

/** The largest file that is loaded into memory to be shown, in bytes. Phones end pages that use much more. */
const MAX_LOADED_BYTES = 100e6;

interface Props extends Located {
  kind: MediaKind;
}

const reasonOf = (error: unknown): string => (error instanceof Refused ? messageOf(error) : t('media-not-loaded'));

export function AudioPlayer(located: Located): VNode {
  // The message list would otherwise take the keys that seek.
  const keep = (event: KeyboardEvent): void => {
    if (!event.altKey && /^(?:Arrow|Home|End)/.test(event.key)) event.stopPropagation();
  };
  return (
    <div class="audio-player" role="none" onKeyDown={keep}>
      <Content kind="audio" {...located} />
    </div>
  );
}

// The dialog renders outside the app's tree, because new messages may push its own message out of the list.
const host = document.body.appendChild(document.createElement('div'));
const close = (): void => render(null, host);

effect(() => {
  me.value;
  route();
  untracked(close);
});

export function showMedia(kind: MediaKind, located: Located): void {
  render(<MediaDialog key={located.address} kind={kind} {...located} />, host);
}

function MediaDialog(props: Props): VNode {
  const { address, file } = props;
  const { name = '', bytes } = file;
  useEffect(() => {
    // An auditor's address has a query. Auditors may also open the files of deleted messages.
    const [, room, seq = ''] = /^\/v1\/files\/(\w+)\/(\d+)\/\d+$/.exec(address) ?? [];
    const closeIfDeleted = ({ kind, targetSeq, goneSeqs }: EventJson): void => {
      if ((kind === 'redaction' && targetSeq === seq) || goneSeqs?.includes(seq)) close();
    };
    return room && roomOf(room).peek() ? followRoom(room, closeIfDeleted, () => undefined) : undefined;
  }, []);
  return (
    <Dialog title={name} class="large" onClose={close}>
      <div class="media-stage">
        <Content {...props} />
      </div>
      <footer>
        <small>{formatSize(Number(bytes ?? 0))}</small>
        <button type="button" class="button primary" onClick={() => void download(address, name).catch(showError)}>
          <Icon of={Download} size={16} /> {t('save-file')}
        </button>
      </footer>
    </Dialog>
  );
}

function Content(props: Props): VNode {
  const [hasCookie, setHasCookie] = useState<boolean>();
  useEffect(() => void canUseCookie().then(setHasCookie), []);
  return hasCookie === undefined ? <Loading /> : <Media {...props} hasCookie={hasCookie} />;
}

function Media({ kind, address, file, hasCookie }: Props & { hasCookie: boolean }): VNode {
  const isAudited = address.includes('?');
  const playable = `${address}${isAudited ? '&' : '?'}play`;
  // A player cannot send a token. An auditor's file is fetched once, so that one access is logged, not one per range.
  const isStreamed = kind !== 'pdf' && hasCookie && !isAudited;
  const isTooLarge = !isStreamed && Number(file.bytes) > MAX_LOADED_BYTES;
  const [loaded, setLoaded] = useState<{ blob: Blob; url: string }>();
  const [fault, setFault] = useState(isTooLarge ? t('media-too-large') : '');
  useEffect(() => {
    if (isStreamed || isTooLarge) return;
    const stop = new AbortController();
    fetchBlob(playable, { signal: stop.signal }).then(
      blob => {
        const url = URL.createObjectURL(blob);
        stop.signal.addEventListener('abort', () => URL.revokeObjectURL(url));
        setLoaded({ blob, url });
      },
      error => stop.signal.aborted || setFault(reasonOf(error)),
    );
    return () => stop.abort();
  }, [playable]);
  // Players report a refused or failed request like an unknown codec, so check the request first.
  const explain = (): void =>
    void Promise.resolve(isStreamed && fetchBlob(playable, { headers: { range: 'bytes=0-0' } })).then(
      () => setFault(t('media-unplayable')),
      error => setFault(reasonOf(error)),
    );
  if (fault)
    return (
      <p class="quiet" role="alert">
        {fault}
      </p>
    );
  if (kind === 'pdf') return loaded ? <Pdf blob={loaded.blob} onFault={setFault} /> : <Loading />;
  const source = isStreamed ? playable : loaded?.url;
  return source ? <Player kind={kind} source={source} name={file.name ?? ''} onError={explain} /> : <Loading />;
}

interface PlayerProps {
  kind: 'audio' | 'video';
  source: string;
  name: string;
  onError: () => void;
}

function Player({ kind, source, name, onError }: PlayerProps): VNode {
  const [hasNoPicture, setNoPicture] = useState(false);
  const shared = { src: source, controls: true, autoplay: true, 'aria-label': name, onError };
  if (kind === 'audio') return <audio {...shared} />;
  return (
    <>
      <video {...shared} playsInline onLoadedData={event => setNoPicture(!event.currentTarget.videoWidth)} />
      {hasNoPicture && <small role="status">{t('media-no-picture')}</small>}
    </>
  );
}

await loadTranslations(import.meta.glob<string>('./words/*.ftl', { query: '?raw', import: 'default' }));
