// The directory's tab for custom emoji.
import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import { matches } from '../../model/find.ts';
import { messageOf } from '../room/open-room.ts';
import { request } from '../session.ts';
import { PersonName } from '../ui/avatar.tsx';
import { EmojiOf } from '../ui/custom-emoji.tsx';
import { FormDialog, validationError } from '../ui/form-dialog.tsx';
import { Empty, Loading } from '../ui/states.tsx';
import { t } from '../words.ts';
import { canManage, NameField, nameIn, PAGE, PictureButton, SearchBar, ShowMore, useList } from './controls.tsx';
import { readCustomEmoji } from './lists.ts';
import { forgetEmoji } from './pictures.ts';
import { base64Of, shrink } from './shrink.ts';

async function add(form: FormData): Promise<void> {
  const picture = form.get('picture');
  if (!picture) throw validationError('picture-missing');
  await request('PersonService/AddEmoji', { name: nameIn(form), picture });
}

async function remove(name: string): Promise<void> {
  await request('PersonService/RemoveEmoji', { name });
  forgetEmoji(name);
}

export function EmojiTab(): VNode {
  const [emoji, refresh] = useList(readCustomEmoji);
  const [query, setQuery] = useState('');
  const [shown, setShown] = useState(PAGE);
  const found = emoji?.filter(({ name = '' }) => matches(name, query));
  return (
    <>
      <SearchBar label={t('find-emoji')} onQuery={setQuery}>
        <FormDialog isPrimary title={t('add-emoji')} action={t('add')} submit={add} onDone={refresh}>
          <NameField />
          <PictureField />
        </FormDialog>
      </SearchBar>
      {!found && <Loading />}
      {found?.length === 0 && <Empty title={t(query ? 'nothing-found' : 'no-emoji')} text={t('emoji-text')} />}
      <ul class="tiles">
        {found?.slice(0, shown).map(({ name = '', creator = '', digest }) => (
          <li key={name}>
            <div class="tile">
              <span class="emoji-sample" aria-hidden="true">
                <EmojiOf text={`:${name}:`} digest={digest} />
              </span>
              <span>
                <strong>:{name}:</strong>
                <small>
                  <PersonName id={creator} />
                </small>
              </span>
            </div>
            {canManage(creator) && (
              <FormDialog
                isLink
                title={t('directory-remove')}
                action={t('directory-remove')}
                submit={() => remove(name)}
                onDone={refresh}
              >
                <p>{t('remove-emoji-text', { name })}</p>
              </FormDialog>
            )}
          </li>
        ))}
      </ul>
      {found && found.length > shown && <ShowMore onClick={() => setShown(shown + PAGE)} />}
    </>
  );
}

function PictureField(): VNode {
  const [{ address = '', fault }, setChosen] = useState<{ address?: string; fault?: string }>({});
  const choose = (file: File) =>
    shrink(file, 'emoji').then(
      address => setChosen({ address }),
      error => setChosen({ fault: messageOf(error) }),
    );
  return (
    <div class="picture-choice">
      {address && <img class="emoji-sample" src={address} alt={t('emoji')} />}
      <PictureButton onFile={choose} />
      <input type="hidden" name="picture" value={base64Of(address)} />
      {fault && (
        <p class="fault" role="alert">
          {fault}
        </p>
      )}
    </div>
  );
}
