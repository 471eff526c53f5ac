import type { ComponentChildren, VNode } from 'preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { Refused } from '../../session/fault.ts';
import { messageOf } from '../room/open-room.ts';
import { t } from '../words.ts';
import { Dialog } from './dialog.tsx';

interface Props {
  /** The label of the opening button, and the dialog's title. */
  title: string;
  /** The label of the submit button. */
  action: string;
  isPrimary?: boolean;
  /** Styles the opening button as an inline link. */
  isLink?: boolean | undefined;
  submit: (form: FormData) => Promise<unknown>;
  onDone: () => void;
  children: ComponentChildren;
}

export function FormDialog({ title, action, isPrimary, isLink, submit, onDone, children }: Props): VNode {
  const [isOpen, setOpen] = useState(false);
  const close = (): void => setOpen(false);
  const finish = async (form: FormData): Promise<void> => {
    await submit(form);
    close();
    onDone();
  };
  return (
    <>
      <button
        type="button"
        class={isLink ? 'link' : isPrimary ? 'button primary' : 'button'}
        onClick={() => setOpen(true)}
      >
        {title}
      </button>
      {isOpen && (
        <Dialog title={title} onClose={close}>
          <Form action={action} submit={finish} onCancel={close}>
            {children}
          </Form>
        </Dialog>
      )}
    </>
  );
}

interface FormProps {
  action?: string;
  submit: (form: FormData) => Promise<void> | void;
  onCancel: () => void;
  children: ComponentChildren;
}

/** A dialog's fields and buttons. Errors are shown above the buttons. */
export function Form({ action = t('save'), submit, onCancel, children }: FormProps): VNode {
  const [isBusy, setBusy] = useState(false);
  const [fault, setFault] = useState('');
  const footer = useRef<HTMLElement>(null);
  // In a form that scrolls, an error would appear partly out of view.
  useLayoutEffect(() => void (fault && footer.current?.scrollIntoView({ block: 'nearest' })), [fault]);
  const send = async (event: SubmitEvent): Promise<void> => {
    event.preventDefault();
    setBusy(true);
    setFault('');
    try {
      await submit(new FormData(event.currentTarget as HTMLFormElement));
    } catch (error) {
      setFault(messageOf(error));
    }
    setBusy(false);
  };
  return (
    <form class="fields" onSubmit={event => void send(event)}>
      {children}
      {fault && (
        <p class="fault" role="alert">
          {fault}
        </p>
      )}
      <footer ref={footer}>
        <button type="button" class="button" onClick={onCancel}>
          {t('cancel')}
        </button>
        <button type="submit" class="button primary" disabled={isBusy}>
          {action}
        </button>
      </footer>
    </form>
  );
}

/** Returns a client-side validation error, in the form of a server refusal. */
export function validationError(messageId: string): Refused {
  return new Refused({ code: 3, reason: '', message: t(messageId) });
}
