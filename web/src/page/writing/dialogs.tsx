// These dialogs render outside the app's tree: the row that opens one may scroll away, and the composer is itself a
// form.

import { effect, untracked } from '@preact/signals';
import { type ComponentChildren, render, type VNode } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import { draftOf, setDraft } from '../drafts.ts';
import { messageOf } from '../room/open-room.ts';
import { route } from '../route.ts';
import { me, personOf } from '../session.ts';
import { Avatar, Outsider } from '../ui/avatar.tsx';
import { Dialog } from '../ui/dialog.tsx';
import { nameOf } from '../ui/name.ts';
import { Loading } from '../ui/states.tsx';
import { t } from '../words.ts';
import type { Listed } from './reading.ts';

const host = document.body.appendChild(document.createElement('div'));
let shown: VNode | undefined;

export function closeDialog(): void {
  if (!shown) return;
  shown = undefined;
  render(null, host);
  // A field that regains the focus from a dialog may have its cursor at the start.
  const field = document.activeElement;
  if (field instanceof HTMLTextAreaElement) field.selectionStart = field.value.length;
}

export function showDialog(title: string, content: VNode): void {
  closeDialog();
  // The `close` event arrives late, when the next dialog may already be open.
  const close = (): void => void (shown === content && closeDialog());
  shown = content;
  render(
    <Dialog title={title} class="writing-dialog" onClose={close}>
      {content}
    </Dialog>,
    host,
  );
}

effect(() => {
  me.value;
  route();
  untracked(closeDialog);
});

interface FormProps {
  action: string;
  /** Returns an error message, or undefined on success. */
  submit: () => string | undefined | Promise<string | undefined>;
  onCancel?: () => void;
  children: ComponentChildren;
}

export function DialogForm({ action, submit, onCancel, children }: FormProps): VNode {
  const form = useRef<HTMLFormElement>(null);
  const [fault, setFault] = useState<string>();
  const [isBusy, setBusy] = useState(false);
  const submitted = async (event: SubmitEvent): Promise<void> => {
    event.preventDefault();
    setBusy(true);
    const error = await Promise.resolve(submit()).catch(messageOf);
    if (!error && form.current) return closeDialog();
    setFault(error);
    setBusy(false);
  };
  const cancel = (): void => {
    onCancel?.();
    closeDialog();
  };
  return (
    <form ref={form} class="fields" noValidate onSubmit={event => void submitted(event)}>
      {children}
      {fault && (
        <p class="fault" role="alert">
          {fault}
        </p>
      )}
      <footer>
        <button type="button" class="button" onClick={cancel}>
          {t('cancel')}
        </button>
        <button type="submit" class="button primary" disabled={isBusy}>
          {action}
        </button>
      </footer>
    </form>
  );
}

/** Keeps a dialog's text as a draft, so that it survives Escape and a reload. */
export function useDraft(place: string, label: string, initial = ''): [text: string, field: VNode] {
  const [text, setText] = useState(draftOf(place).text || initial);
  const field = useRef<HTMLTextAreaElement>(null);
  useEffect(() => field.current?.focus(), []);
  const keep = (text: string): void => {
    setText(text);
    setDraft(place, { text });
  };
  return [
    text,
    <label>
      {label}
      <textarea ref={field} rows={3} dir="auto" value={text} onInput={event => keep(event.currentTarget.value)} />
    </label>,
  ];
}

export function ListState({ of: { items, incomplete, fault } }: { of: Listed<unknown> }): VNode | null {
  if (fault)
    return (
      <p class="fault" role="alert">
        {fault}
      </p>
    );
  if (!items) return <Loading />;
  return incomplete ? <p class="quiet">{t('list-incomplete')}</p> : null;
}

const PEOPLE_PAGE = 100;

export function PeopleList({ people }: { people: { id: string; note?: string | undefined }[] }): VNode {
  const [limit, setLimit] = useState(PEOPLE_PAGE);
  const named = people.map(person => ({ ...person, name: nameOf(personOf(person.id).value) }));
  named.sort((a, b) => a.name.localeCompare(b.name));
  return (
    <ul class="people">
      {named.slice(0, limit).map(({ id, name, note }) => (
        <li key={id}>
          <Avatar id={id} size="s" /> <span>{name}</span> <Outsider id={id} /> <small>{note}</small>
        </li>
      ))}
      {named.length > limit && (
        <li>
          <button type="button" class="link" onClick={() => setLimit(limit + PEOPLE_PAGE)}>
            {t('show-further')}
          </button>
        </li>
      )}
    </ul>
  );
}
