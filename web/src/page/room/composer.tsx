// The message composer. The textarea is uncontrolled, so that typing does not re-render other components.
import { ArrowUp, Smile, X } from 'lucide';
import type { VNode } from 'preact';
import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks';
import { captionOf } from '../../model/files.ts';
import { movePicked, type PickedMention } from '../../model/mentions.ts';
import { byteLength, endsInCode, MAX_TEXT_BYTES } from '../../model/text.ts';
import { drafted, draftOf, draftsLoaded, dropDraft, editKey, externalChanges, setDraft } from '../drafts.ts';
import { AttachButton, paste } from '../files/attach.tsx';
import { attachedTo, attaching, autoSending, sendWhenUploaded } from '../files/attached.ts';
import { Tray } from '../files/lazy.ts';
import { sendTyping } from '../session.ts';
import { Icon } from '../ui/icon.tsx';
import { insert } from '../ui/insert.ts';
import { hasCommand, isComposing, isNarrow, isTouch, letterOf } from '../ui/keys.ts';
import { Popup } from '../ui/popup.tsx';
import { showToast } from '../ui/toast.tsx';
import { t } from '../words.ts';
import { EmojiPicker, writingExtras } from '../writing/lazy.ts';
import { edit, isWritable, mayPostIn } from './actions.ts';
import { useCompletion } from './completion.tsx';
import { readMembers } from './members.ts';
import type { OpenRoom } from './open-room.ts';
import { sendDraft, sendEdit, trimmed } from './sending.ts';
import { RoomTitle } from './title.tsx';

export function Composer({ open }: { open: OpenRoom }): VNode {
  const field = useRef<HTMLTextAreaElement>(null);
  const chosen = useRef<readonly PickedMention[]>([]);
  const [isEmpty, setEmpty] = useState(true);
  const extras = writingExtras.value;
  const { id: room, writingPlace: place } = open;
  // An edit has its own draft, which takes precedence over the draft of a new message in the same place.
  const edits = drafted.value.has(editKey(place)) ? draftOf(editKey(place)).edits : undefined;
  const draftKey = edits ? editKey(place) : place;
  const mayWrite = edits ? isWritable(room) : mayPostIn(place);
  const completion = useCompletion(room, (id, from, to) => {
    chosen.current = [...chosen.current, { id, from, to }];
    saveText();
  });
  const files = edits ? [] : attachedTo(place);
  const isAutoSending = !edits && autoSending.value.has(place);

  const prepareMentions = (text: string): void => {
    if (text.includes('@')) readMembers(room).catch(() => undefined);
  };

  // Fill the field on entering a room, on starting or cancelling an edit, and after changes from another tab.
  const [read, changes] = [draftsLoaded.value, externalChanges.value];
  const fill = (): void => {
    const writing = draftOf(draftKey);
    chosen.current = writing.chosen ?? [];
    prepareMentions(writing.text);
    // The textarea is absent if the user cannot post here.
    if (!field.current || field.current.value === writing.text) return;
    field.current.value = writing.text;
    grow(field.current);
    setEmpty(!writing.text.trim());
  };
  // A layout effect, because the next key press may come before the next paint.
  useLayoutEffect(fill, [draftKey, edits, read, changes, isAutoSending, mayWrite]);
  useEffect(() => {
    // A linked message takes the focus when it is shown, which can happen before this effect runs.
    const isAtTarget = document.activeElement?.matches(`[data-seq="${open.targetSeq}"]`);
    if (edits || (!isAtTarget && matchMedia('(hover: hover)').matches)) field.current?.focus();
  }, [draftKey, edits, isAutoSending]);

  const saveText = (): void => {
    setDraft(draftKey, { ...draftOf(draftKey), text: field.current?.value ?? '', chosen: chosen.current, edits });
  };

  const submit = async (sendAt?: string, isReviewed = false): Promise<void> => {
    await attaching;
    const writing = draftOf(draftKey);
    const { text } = trimmed(writing);
    const files = edits ? [] : attachedTo(place);
    if (!text && !files.length) return edits ? dropDraft(draftKey) : undefined;
    const excess = byteLength(text) - MAX_TEXT_BYTES;
    if (excess > 0) return showToast(t('too-long', { over: excess }));
    if (files.some(({ state }) => state === 'refused')) return showToast(t('files-in-the-way'));
    // Do not send a command as plain text just because the chunk that runs it failed to load.
    if (!extras && /^\/\w+(?:\s|$)/.test(writing.text))
      return showToast(`${t('part-missing')}. ${t('part-missing-text')}`);
    const isSame = edits !== undefined && text === textOf(open, edits);
    if (extras && !isReviewed && !isSame)
      return extras.review(room, draftKey, Boolean(sendAt), () => void submit(sendAt, true));
    if (files.length) return sendWhenUploaded(place, sendAt);
    void (edits ? sendEdit(place, writing, isSame) : sendDraft(place, writing, [], sendAt));
    // Clear the field synchronously, because the next key press belongs to the next message.
    fill();
    if (field.current) completion.update(field.current);
  };

  const key = (event: KeyboardEvent): void => {
    if (isComposing(event) || completion.key(event)) return;
    const textarea = event.currentTarget as HTMLTextAreaElement;
    // On touch devices, Enter inserts a line break, as is usual there.
    if (event.key === 'Enter' && !event.shiftKey && !isTouch()) {
      if (endsInCode(textarea.value) && !hasCommand(event)) return;
      event.preventDefault();
      void submit();
    } else if (event.key === 'Escape' && edits) {
      // Prevent Escape from also closing the side panel.
      event.preventDefault();
      dropDraft(draftKey);
    } else if (event.key === 'ArrowUp' && !textarea.value) {
      const lastOwn = open.lastOwnMessage();
      if (!lastOwn || lastOwn.event.call || extras?.requestAt(lastOwn)) return;
      event.preventDefault();
      edit(lastOwn, place);
    } else if (hasCommand(event) && !event.shiftKey && extras?.formatByKey(textarea, letterOf(event))) {
      event.preventDefault();
    }
  };

  const input = (): void => {
    const textarea = field.current as HTMLTextAreaElement;
    setEmpty(!textarea.value.trim());
    grow(textarea);
    prepareMentions(textarea.value);
    completion.update(textarea);
    chosen.current = movePicked(chosen.current, draftOf(draftKey).text, textarea.value);
    saveText();
    if (textarea.value && !edits) sendTyping(room);
  };

  const pasted = (event: ClipboardEvent): void => {
    if ((!edits && paste(place, event)) || extras?.pasteFormatted(event)) event.preventDefault();
  };

  if (!isWritable(room)) return <p class="closed-note">{t('closed-note')}</p>;
  if (!mayWrite)
    return (
      <>
        {extras && <extras.NewReplies open={open} />}
        <p class="closed-note">{t('owners-post-note')}</p>
      </>
    );
  const label = open.root ? t('reply') : t('write-to', { room: RoomTitle.text(room) });
  return (
    <form
      class={edits ? 'composer edits' : 'composer'}
      onSubmit={event => {
        event.preventDefault();
        void submit();
      }}
    >
      {extras && <extras.AboveField open={open} draft={draftKey} field={field} />}
      {edits && (
        <div class="composer-note">
          {t('editing')}
          <button type="button" class="link" onClick={() => dropDraft(draftKey)}>
            <Icon of={X} size={14} /> {t('cancel')}
          </button>
        </div>
      )}
      {completion.list}
      {files.length > 0 && <Tray place={place} />}
      <div class="field">
        <textarea
          ref={field}
          rows={1}
          dir="auto"
          readOnly={isAutoSending}
          aria-label={label}
          placeholder={isNarrow() && !open.root ? t('write-short') : label}
          onClick={event => completion.list && completion.update(event.currentTarget)}
          onKeyDown={key}
          onInput={input}
          onPaste={pasted}
        />
        {extras && <extras.FormatButton field={field} />}
        {!edits && <AttachButton place={place} />}
        <Popup label={t('emoji')} button={<Icon of={Smile} size={20} />} role="dialog">
          {close => (
            <EmojiPicker
              onPick={emoji => {
                close();
                if (field.current) insert(field.current, emoji);
              }}
            />
          )}
        </Popup>
        <button
          type="submit"
          class="send"
          aria-label={t('send')}
          title={t('send')}
          // Keep the focus in the field, so that a phone's keyboard stays open.
          onMouseDown={event => event.preventDefault()}
          disabled={(isEmpty && !files.length) || isAutoSending}
        >
          <Icon of={ArrowUp} size={20} />
        </button>
        {extras && !edits && <extras.SendOptions place={place} onSchedule={submit} />}
      </div>
      {extras && !isAutoSending && <extras.FormatBar field={field} />}
      {extras && open.root > 0 && !edits && <extras.AlsoToRoom open={open} />}
    </form>
  );
}

function textOf(open: OpenRoom, seq: number): string | undefined {
  const entry = open.find(seq);
  return entry && captionOf(entry.text, entry.event.files);
}

const hasFieldSizing = CSS.supports('field-sizing', 'content');

/** Resizes the field to fit its text, in browsers without `field-sizing`. */
function grow(field: HTMLTextAreaElement): void {
  if (hasFieldSizing) return;
  field.style.height = 'auto';
  field.style.height = `${field.scrollHeight}px`;
}
