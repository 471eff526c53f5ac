// Adds messages to a case's collection, with a note and tags.
import type { VNode } from 'preact';
import { useEffect, useId, useState } from 'preact/hooks';
import type { CollectionJson, LookJson, MessagePlaceJson } from '../../gen/hansard/v1/audit_pb.ts';
import { BATCH } from '../../model/user-export.ts';
import { request } from '../session.ts';
import { FormDialog } from '../ui/form-dialog.tsx';
import { showToast } from '../ui/toast.tsx';
import { t } from '../words.ts';
import { readAll } from './pages.ts';

interface Props {
  look: LookJson;
  places: MessagePlaceJson[];
  title: string;
  isLink?: boolean;
  onDone?: () => void;
}

export const readCollections = (look: LookJson): Promise<CollectionJson[]> =>
  readAll<CollectionJson>('ListCollections', 'collections', { case: look.case });

export const tagsOf = (text: string): string[] => text.split(',').flatMap(tag => tag.trim() || []);

export function Collect({ look, places, title, isLink, onDone }: Props): VNode {
  const submit = async (form: FormData): Promise<void> => {
    const [collection = '', note = '', tags = ''] = ['name', 'note', 'tags'].map(field =>
      String(form.get(field)).trim(),
    );
    const known = await readCollections(look);
    if (!known.some(({ name }) => name === collection))
      await request('AuditService/SaveCollection', { case: look.case, name: collection });
    for (let start = 0; start < places.length; start += BATCH) {
      const messages = places.slice(start, start + BATCH);
      await request('AuditService/CollectMessages', { look, collection, messages, note, tags: tagsOf(tags) });
    }
    showToast(t('collected', { collection }));
  };
  return (
    <FormDialog title={title} action={t('collect-now')} isLink={isLink} submit={submit} onDone={() => onDone?.()}>
      <CollectionField look={look} />
      <NoteFields />
    </FormDialog>
  );
}

/** A field for the name of an existing or a new collection. */
function CollectionField({ look }: { look: LookJson }): VNode {
  const id = useId();
  const [known, setKnown] = useState<CollectionJson[]>([]);
  useEffect(() => {
    readCollections(look).then(setKnown, () => undefined);
  }, [look]);
  return (
    <label>
      {t('collection')}
      <input
        name="name"
        required
        maxlength={128}
        list={id}
        autocomplete="off"
        defaultValue={known[0]?.name}
        autofocus
      />
      <datalist id={id}>
        {known.map(({ name }) => (
          <option key={name} value={name} />
        ))}
      </datalist>
      <small>{t('collection-hint')}</small>
    </label>
  );
}

export function NoteFields({
  note = '',
  tags = [],
}: {
  note?: string | undefined;
  tags?: string[] | undefined;
}): VNode {
  return (
    <>
      <label>
        {t('collect-note')}
        <textarea name="note" rows={3} maxlength={1024} defaultValue={note} />
      </label>
      <label>
        {t('collect-tags')}
        <input name="tags" autocomplete="off" placeholder={t('collect-tags-hint')} defaultValue={tags.join(', ')} />
      </label>
    </>
  );
}
