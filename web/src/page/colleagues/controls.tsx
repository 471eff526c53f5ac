// Controls shared by the directory's tabs.
import type { ComponentChildren, VNode } from 'preact';
import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks';
import { showError } from '../room/actions.ts';
import { isOperator } from '../server.ts';
import { me } from '../session.ts';
import { validationError } from '../ui/form-dialog.tsx';
import { isTouch } from '../ui/keys.ts';
import { t } from '../words.ts';

/** The number of rows shown initially, and added by each *Show more*. */
export const PAGE = 48;

export const canManage = (creator: string | undefined): boolean =>
  Boolean(creator) && (creator === me.value || isOperator.value);

/** Loads a list. Returns its items and a function that reloads it. */
export function useList<Item>(read: (reload: boolean) => Promise<Item[]>): [Item[] | undefined, () => void] {
  const [items, setItems] = useState<Item[]>();
  const refresh = (): void => {
    read(true).then(setItems, error => {
      setItems(known => known ?? []);
      showError(error);
    });
  };
  useEffect(refresh, []);
  return [items, refresh];
}

export function SearchBar({
  label,
  onQuery,
  children,
}: {
  label: string;
  onQuery: (query: string) => void;
  children?: ComponentChildren;
}): VNode {
  const field = useRef<HTMLInputElement>(null);
  useLayoutEffect(() => {
    // A phone's keyboard would cover the list.
    if (!isTouch()) field.current?.focus();
  }, []);
  return (
    <div class="directory-bar">
      <input
        ref={field}
        type="search"
        aria-label={label}
        placeholder={label}
        maxlength={40}
        onInput={event => onQuery(event.currentTarget.value)}
      />
      {children}
    </div>
  );
}

export function ShowMore({ onClick }: { onClick: () => void }): VNode {
  return (
    <button type="button" class="button" onClick={onClick}>
      {t('directory-more')}
    </button>
  );
}

export function NameField({ name = '' }: { name?: string }): VNode {
  const field = useRef<HTMLInputElement>(null);
  useEffect(() => field.current?.focus(), []);
  return (
    <label>
      {t('handle')}
      <input
        ref={field}
        name="name"
        defaultValue={name}
        required
        minlength={2}
        maxlength={32}
        autocomplete="off"
        autocapitalize="none"
      />
      <small>{t('handle-hint')}</small>
    </label>
  );
}

/** Returns the form's name in the format that the server accepts: `@Café Team` becomes `cafe-team`. */
export function nameIn(form: FormData): string {
  const name = String(form.get('name'))
    .toLowerCase()
    .normalize('NFD')
    .replace(/[\p{M}@:]/gu, '')
    .replaceAll('ß', 'ss')
    .trim()
    .replace(/\s+/g, '-');
  if (!/^(?=.*[a-z])[\w-]{2,32}$/.test(name)) throw validationError('handle-wrong');
  return name;
}

export function PictureButton({ onFile }: { onFile: (file: File) => void }): VNode {
  const input = useRef<HTMLInputElement>(null);
  const take = (field: HTMLInputElement): void => {
    const file = field.files?.[0];
    // Reset the input, so that the same file can be chosen again.
    field.value = '';
    if (file) onFile(file);
  };
  return (
    <>
      <button type="button" class="button" onClick={() => input.current?.click()}>
        {t('choose-picture')}
      </button>
      <input ref={input} type="file" accept="image/*" hidden onChange={event => take(event.currentTarget)} />
    </>
  );
}
