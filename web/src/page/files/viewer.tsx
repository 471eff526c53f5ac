// Shows a picture at full size. Buttons, arrow keys and swipes move to the previous or next picture.
import { ChevronLeft, ChevronRight, Download } from 'lucide';
import type { ComponentChildren, VNode } from 'preact';
import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks';
import type { FileJson } from '../../gen/hansard/v1/event_pb.ts';
import { formatSize } from '../../model/size.ts';
import { showError } from '../room/actions.ts';
import { Dialog } from '../ui/dialog.tsx';
import { Icon } from '../ui/icon.tsx';
import { Loading } from '../ui/states.tsx';
import { loadTranslations, t } from '../words.ts';
import { download, picture, preview } from './opened.ts';

await loadTranslations(import.meta.glob<string>('./viewer/words/*.ftl', { query: '?raw', import: 'default' }));

const SWIPE_PX = 48;

export interface Located {
  file: FileJson;
  address: string;
}

export function Viewer({
  pictures,
  first,
  onClose,
}: {
  pictures: Located[];
  first: string;
  onClose: () => void;
}): VNode | null {
  const [address, setAddress] = useState(first);
  const at = pictures.findIndex(located => located.address === address);
  const step = (by: number): void => setAddress(pictures[at + by]?.address ?? address);
  useLayoutEffect(() => {
    // The picture's message has been deleted.
    if (at < 0) return onClose();
    const key = ({ key, altKey, metaKey }: KeyboardEvent): void => {
      if (!altKey && !metaKey) step({ ArrowLeft: -1, ArrowRight: 1 }[key] ?? 0);
    };
    addEventListener('keydown', key);
    return () => removeEventListener('keydown', key);
  });
  if (at < 0) return null;

  const arrow = (by: number, label: string): VNode => (
    <button
      type="button"
      class="icon-button"
      aria-label={label}
      title={label}
      aria-disabled={!pictures[at + by]}
      onClick={() => step(by)}
    >
      <Icon of={by < 0 ? ChevronLeft : ChevronRight} size={20} />
    </button>
  );
  const { name = '', bytes } = pictures[at]?.file ?? {};
  return (
    <Dialog title={name} class="large" onClose={onClose}>
      <Stage onSwipe={step}>
        <FullSize key={address} address={address} name={name} />
      </Stage>
      <footer>
        <small>{formatSize(Number(bytes ?? 0))}</small>
        {pictures.length > 1 && (
          <div class="picture-steps">
            {arrow(-1, t('picture-previous'))}
            <small role="status">{t('picture-place', { place: at + 1, all: pictures.length })}</small>
            {arrow(1, t('picture-next'))}
          </div>
        )}
        <button type="button" class="button primary" onClick={() => void download(address, name).catch(showError)}>
          <Icon of={Download} size={16} /> {t('save-file')}
        </button>
      </footer>
    </Dialog>
  );
}

function Stage({ onSwipe, children }: { onSwipe: (by: number) => void; children: ComponentChildren }): VNode {
  const startX = useRef(0);
  // While pinch-zoomed, one finger pans the picture. The browser handles that gesture, and sends no pointerup event.
  const [isZoomed, setZoomed] = useState(false);
  useEffect(() => {
    const resized = (): void => setZoomed((visualViewport?.scale ?? 1) > 1);
    visualViewport?.addEventListener('resize', resized);
    return () => visualViewport?.removeEventListener('resize', resized);
  }, []);
  const onPointerUp = ({ clientX, pointerType }: PointerEvent): void => {
    const across = startX.current - clientX;
    if (pointerType === 'touch' && Math.abs(across) > SWIPE_PX) onSwipe(Math.sign(across));
  };
  return (
    <div
      class={isZoomed ? 'picture-stage zoomed' : 'picture-stage'}
      onPointerDown={({ clientX }) => (startX.current = clientX)}
      onPointerUp={onPointerUp}
    >
      {children}
    </div>
  );
}

function FullSize({ address, name }: { address: string; name: string }): VNode {
  const [source, setSource] = useState('');
  const [hasFailed, setFailed] = useState(false);
  useEffect(() => {
    // Show the preview first. If there is none, the picture is broken or too large, so the original is not fetched.
    preview(address).then(
      small => {
        setSource(small);
        picture(address).then(setSource, showError);
      },
      () => setFailed(true),
    );
  }, [address]);
  if (hasFailed) return <p class="quiet">{t('picture-failed')}</p>;
  return source ? <img src={source} alt={name} /> : <Loading />;
}
