// Controls to set and remove a user's avatar.
import type { VNode } from 'preact';
import type { PersonJson } from '../../gen/hansard/v1/person_pb.ts';
import { showError } from '../room/actions.ts';
import { cachePeople, me, personOf, request } from '../session.ts';
import { FormDialog } from '../ui/form-dialog.tsx';
import { nameOf } from '../ui/name.ts';
import { showToast } from '../ui/toast.tsx';
import { t } from '../words.ts';
import { PictureButton } from './controls.tsx';
import { base64Of, shrink } from './shrink.ts';

async function change(method: 'SetFace' | 'RemoveFace', body: object): Promise<void> {
  cachePeople([(await request<{ person: PersonJson }>(`PersonService/${method}`, body)).person]);
}

export function OwnAvatar(): VNode {
  const set = async (file: File): Promise<void> => {
    await change('SetFace', { picture: base64Of(await shrink(file, 'face')) });
    showToast(t('saved'));
  };
  return (
    <>
      <PictureButton onFile={file => set(file).catch(showError)} />
      {personOf(me.value).value?.face && (
        <button type="button" class="link" onClick={() => change('RemoveFace', {}).catch(showError)}>
          {t('remove-face')}
        </button>
      )}
    </>
  );
}

/** Lets an operator remove another user's avatar. */
export function RemoveAvatar({ id }: { id: string }): VNode {
  return (
    <FormDialog
      isLink
      title={t('remove-face')}
      action={t('directory-remove')}
      submit={() => change('RemoveFace', { person: id })}
      onDone={() => showToast(t('saved'))}
    >
      <p>{t('remove-face-text', { name: nameOf(personOf(id).value) })}</p>
    </FormDialog>
  );
}
