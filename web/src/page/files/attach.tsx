// The ways to attach files to a message: file picker, drag and drop, paste, and a phone's camera.
import { Camera, Paperclip } from 'lucide';
import type { ComponentChildren, VNode } from 'preact';
import { useRef, useState } from 'preact/hooks';
import { byteLength, MAX_TEXT_BYTES } from '../../model/text.ts';
import { mayPostIn } from '../room/actions.ts';
import { maxFileBytes } from '../server.ts';
import { Icon } from '../ui/icon.tsx';
import { MenuItem, Popup } from '../ui/popup.tsx';
import { showToast } from '../ui/toast.tsx';
import { t } from '../words.ts';
import { attach } from './attached.ts';

const hasCamera = matchMedia('(pointer: coarse) and (hover: none)').matches;

export function AttachButton({ place }: { place: string }): VNode | null {
  const files = useRef<HTMLInputElement>(null);
  const camera = useRef<HTMLInputElement>(null);
  if (!maxFileBytes.value) return null;
  const take = ({ currentTarget: input }: { currentTarget: HTMLInputElement }): void => {
    attach(place, input.files ?? []);
    // Reset the input, so that the same file can be chosen again.
    input.value = '';
  };
  return (
    <>
      <input ref={files} type="file" multiple hidden onChange={take} aria-label={t('attach')} />
      {hasCamera ? (
        <>
          <input ref={camera} type="file" accept="image/*" capture="environment" hidden onChange={take} />
          <Popup label={t('attach')} button={<Icon of={Paperclip} size={20} />}>
            {close => {
              const then = (input: HTMLInputElement | null) => () => {
                close();
                input?.click();
              };
              return (
                <>
                  <MenuItem icon={<Icon of={Camera} />} onClick={then(camera.current)}>
                    {t('take-picture')}
                  </MenuItem>
                  <MenuItem icon={<Icon of={Paperclip} />} onClick={then(files.current)}>
                    {t('choose-files')}
                  </MenuItem>
                </>
              );
            }}
          </Popup>
        </>
      ) : (
        <button
          type="button"
          class="icon-button"
          aria-label={t('attach')}
          title={t('attach')}
          onClick={() => files.current?.click()}
        >
          <Icon of={Paperclip} size={20} />
        </button>
      )}
    </>
  );
}

/**
 * Attaches pasted files. Pasted text that is too long for a message becomes a file. Returns whether anything was
 * attached.
 */
export function paste(place: string, { clipboardData }: ClipboardEvent): boolean {
  const files = [...(clipboardData?.files ?? [])];
  const text = clipboardData?.getData('text/plain') ?? '';
  if (maxFileBytes.peek() && byteLength(text) > MAX_TEXT_BYTES) {
    attach(place, [new File([text], 'text.txt', { type: 'text/plain' })]);
    showToast(t('pasted-as-file'));
    return true;
  }
  // A copied table or text may come with an image of itself. In that case, paste the text.
  if (!maxFileBytes.peek() || !files.length || text) return false;
  attach(place, files);
  return true;
}

export function DropZone(props: {
  place: string;
  as: 'main' | 'div';
  class: string;
  children: ComponentChildren;
}): VNode {
  const [isOver, setOver] = useState(false);
  const hasFiles = (event: DragEvent): boolean =>
    maxFileBytes.peek() > 0 && mayPostIn(props.place) && !!event.dataTransfer?.types.includes('Files');
  const { as: Part, place, children } = props;
  return (
    <Part
      class={props.class}
      onDragOver={(event: DragEvent) => {
        if (!hasFiles(event)) return;
        event.preventDefault();
        setOver(true);
      }}
      onDragLeave={(event: DragEvent) => {
        const { currentTarget, relatedTarget } = event;
        if (!(currentTarget as Element).contains(relatedTarget as Node | null)) setOver(false);
      }}
      onDrop={(event: DragEvent) => {
        if (!hasFiles(event)) return;
        event.preventDefault();
        setOver(false);
        attach(place, event.dataTransfer?.files ?? []);
      }}
    >
      {children}
      {isOver && (
        <div class="drop-here">
          <Icon of={Paperclip} size={24} /> {t('drop-here')}
        </div>
      )}
    </Part>
  );
}
