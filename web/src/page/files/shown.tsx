// The files of a message: pictures as such, the others by name; closed ones say why.
import { Download, File, ShieldAlert, ShieldQuestionMark } from 'lucide';
import type { VNode } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import type { FileJson } from '../../gen/hansard/v1/event_pb.ts';
import { sizeOf } from '../../model/size.ts';
import type { EventJson } from '../../shared/news.ts';
import { tell } from '../room/actions.ts';
import { Dialog } from '../ui/dialog.tsx';
import { Icon } from '../ui/icon.tsx';
import { seen } from '../ui/name.ts';
import { t } from '../words.ts';
import { download, isPicture, picture } from './opened.ts';

const CLEAN = 'FILE_STATE_CLEAN';
const ICONS: Record<string, typeof File> = {
  [CLEAN]: File,
  FILE_STATE_INFECTED: ShieldAlert,
  FILE_STATE_UNSCANNABLE: ShieldQuestionMark,
};

interface FilesProps {
  event: EventJson;
  /** Why an auditor looks, who may open them by a scope. */
  look?: { case?: string; reason?: string };
  /** Within a message the arrow keys lead to files; elsewhere Tab has to. */
  tabIndex?: number;
}

export function Files({ event: { room, seq, files = [] }, look, tabIndex = -1 }: FilesProps): VNode {
  const why = look ? `?${new URLSearchParams({ case: look.case ?? '', reason: look.reason ?? '' })}` : '';
  return (
    <ul class="files">
      {files.map((sent, at) => {
        const file = { ...sent, name: seen(sent.name ?? '') };
        const address = `/v1/files/${room}/${seq}/${at + 1}${why}`;
        const isShown = file.state === CLEAN && isPicture(file);
        return (
          <li key={address}>
            {isShown ? (
              <Picture file={file} address={address} tabIndex={tabIndex} />
            ) : (
              <Card file={file} address={address} tabIndex={tabIndex} />
            )}
          </li>
        );
      })}
    </ul>
  );
}

interface Props {
  file: FileJson;
  address: string;
  tabIndex?: number | undefined;
}

function Card({ file: { name = '', bytes, state = 'FILE_STATE_WAITING' }, address, tabIndex }: Props): VNode {
  const isOpen = state === CLEAN;
  return (
    <div class={`file ${state === 'FILE_STATE_INFECTED' ? 'bad' : ''}`}>
      <Icon of={ICONS[state] ?? ShieldQuestionMark} size={24} />
      <div>
        <span class="name" title={name}>
          {name}
        </span>
        <small>{isOpen ? sizeOf(Number(bytes ?? 0)) : t('file-state', { state })}</small>
      </div>
      {isOpen && <Save name={name} address={address} tabIndex={tabIndex} />}
    </div>
  );
}

function Save({ name, address, tabIndex }: Omit<Props, 'file'> & { name: string }): VNode {
  return (
    <button
      type="button"
      class="icon-button"
      tabIndex={tabIndex}
      aria-label={t('file-save', { name })}
      title={t('file-save', { name })}
      onClick={() => void download(address, name).catch(tell)}
    >
      <Icon of={Download} />
    </button>
  );
}

/** Its place is as high before it is there, so that nothing jumps. */
function Picture({ file, address, tabIndex }: Props): VNode {
  const [source, setSource] = useState('');
  const [isOpen, setOpen] = useState(false);
  const [isCard, setCard] = useState(false);
  const { name = '' } = file;
  useEffect(() => {
    let isWanted = true;
    // Of a picture that is too large, or broken, there is none.
    picture(`${address}${address.includes('?') ? '&' : '?'}preview`).then(
      found => isWanted && setSource(found),
      () => isWanted && setCard(true),
    );
    return () => {
      isWanted = false;
    };
  }, [address]);
  if (isCard) return <Card file={file} address={address} tabIndex={tabIndex} />;
  return (
    <>
      <button
        type="button"
        class="picture"
        tabIndex={tabIndex}
        aria-label={t('picture-open', { name })}
        onClick={() => setOpen(true)}
      >
        {source && <img src={source} alt={name} onError={() => setCard(true)} />}
      </button>
      {isOpen && <Large file={file} address={address} preview={source} onClose={() => setOpen(false)} />}
    </>
  );
}

function Large({ file, address, preview, onClose }: Props & { preview: string; onClose: () => void }): VNode {
  const [source, setSource] = useState(preview);
  const { name = '', bytes } = file;
  useEffect(() => {
    picture(address).then(setSource, tell);
  }, [address]);
  return (
    <Dialog title={name} class="large" onClose={onClose}>
      <img src={source} alt={name} />
      <footer>
        <small>{sizeOf(Number(bytes ?? 0))}</small>
        <button type="button" class="button primary" onClick={() => void download(address, name).catch(tell)}>
          <Icon of={Download} size={16} /> {t('save-file')}
        </button>
      </footer>
    </Dialog>
  );
}
