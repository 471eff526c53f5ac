// A case's collections: their messages and notes, and their export.
import { FolderOpen } from 'lucide';
import type { VNode } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import type {
  CollectedMessageJson,
  CollectionJson,
  ListCollectedResponseJson,
  LookJson,
} from '../../gen/hansard/v1/audit_pb.ts';
import { captionOf } from '../../model/files.ts';
import { originalTime } from '../../model/imported.ts';
import { dateOf } from '../../model/time.ts';
import { Files } from '../files/lazy.ts';
import { showError } from '../room/actions.ts';
import { queryParams } from '../route.ts';
import { call, level, personOf, request } from '../session.ts';
import { AccountName } from '../ui/account-name.tsx';
import { Avatar } from '../ui/avatar.tsx';
import { FormDialog } from '../ui/form-dialog.tsx';
import { Icon } from '../ui/icon.tsx';
import { nameOf } from '../ui/name.ts';
import { MenuItem, Popup } from '../ui/popup.tsx';
import { Empty, Loading } from '../ui/states.tsx';
import { Text } from '../ui/text.tsx';
import { t } from '../words.ts';
import { ImportMark } from '../writing/lazy.ts';
import { WithAuditedAccess } from './audited-access.tsx';
import { NoteFields, readCollections, tagsOf } from './collect.tsx';
import { ConversationName } from './conversations.tsx';
import { ExportCollection } from './export.tsx';
import { ExportUser } from './export-user.tsx';
import { Head } from './head.tsx';
import { prefetchPeople } from './pages.ts';
import { otherTextOf, Readers, Released, Scheduled, TextKind } from './readers.tsx';
import { zonedMoment } from './zoned.ts';

/** The number of messages that a collection shows at first, and that each "Show more" adds. */
const STEP = 500;

export function Collections(): VNode {
  const name = queryParams().get('name') ?? '';
  return (
    <WithAuditedAccess>
      {look => (name ? <Collected key={name} look={look} name={name} /> : <List key={look.case} look={look} />)}
    </WithAuditedAccess>
  );
}

function List({ look }: { look: LookJson }): VNode {
  const [all, setAll] = useState<CollectionJson[]>();
  const read = (): void => void readCollections(look).then(setAll, showError);
  useEffect(read, [look]);
  if (!all) return <Loading />;
  return (
    <>
      <Head text={t('collections-text')}>
        <NewCollection look={look} onDone={read} />
      </Head>
      {level.value >= 5 && (
        <div class="beside">
          <ExportUser look={look} onClose={read} />
        </div>
      )}
      <ul class="lines">
        {all.map(({ name = '', note, messages, madeBy = '', made = '' }) => (
          <li key={name}>
            <Icon of={FolderOpen} />
            <div>
              <a href={`/record/collections?name=${encodeURIComponent(name)}`}>{name}</a>
              {note && <small>{note}</small>}
              <small>
                {t('collection-made', {
                  messages: Number(messages ?? 0),
                  day: dateOf(Date.parse(made)),
                  who: nameOf(personOf(madeBy).value),
                })}
              </small>
            </div>
          </li>
        ))}
      </ul>
      {!all.length && <Empty title={t('no-collections')} text={t('no-collections-text')} />}
    </>
  );
}

function NewCollection({ look, onDone }: { look: LookJson; onDone: () => void }): VNode {
  const submit = (form: FormData): Promise<unknown> => {
    const [name, note] = ['name', 'note'].map(field => String(form.get(field)).trim());
    return request('AuditService/SaveCollection', { case: look.case, name, note });
  };
  return (
    <FormDialog title={t('new-collection')} action={t('create')} isPrimary submit={submit} onDone={onDone}>
      <label>
        {t('collection')}
        <input name="name" required maxlength={128} autocomplete="off" autofocus />
      </label>
      <label>
        {t('collection-for')}
        <input name="note" maxlength={1024} autocomplete="off" />
      </label>
    </FormDialog>
  );
}

function Collected({ look, name }: { look: LookJson; name: string }): VNode {
  const [all, setAll] = useState<CollectedMessageJson[]>();
  const [tag, setTag] = useState('');
  const [limit, setLimit] = useState(STEP);
  const [hasMore, setHasMore] = useState(false);
  const read = async (): Promise<void> => {
    const found: CollectedMessageJson[] = [];
    let pageToken = '';
    do {
      const body = { look, collection: name, pageToken };
      const page: ListCollectedResponseJson = await call('AuditService/ListCollected', body);
      found.push(...(page.messages ?? []));
      pageToken = page.nextPageToken ?? '';
    } while (pageToken && found.length < limit);
    prefetchPeople(found.flatMap(({ entry, collectedBy }) => [entry?.event?.sender, collectedBy]));
    setAll(found);
    setHasMore(pageToken !== '');
  };
  const reload = (): void => void read().catch(showError);
  useEffect(reload, [look, name, limit]);
  if (!all) return <Loading />;
  const tags = [...new Set(all.flatMap(({ tags = [] }) => tags))].sort();
  return (
    <>
      <div class="beside spread">
        <h2>{name}</h2>
        <a class="link" href="/record/collections">
          {t('all-collections')}
        </a>
      </div>
      {tags.length > 0 && (
        <div class="chips">
          {tags.map(item => (
            <button
              key={item}
              type="button"
              class="chip"
              aria-pressed={item === tag}
              onClick={() => setTag(item === tag ? '' : item)}
            >
              {item}
            </button>
          ))}
        </div>
      )}
      <ul class="collected">
        {all
          .filter(({ tags = [] }) => !tag || tags.includes(tag))
          .map(item => (
            <CollectedItem
              key={`${item.place?.room}/${item.place?.seq}`}
              item={item}
              look={look}
              collection={name}
              onDone={reload}
            />
          ))}
      </ul>
      {hasMore && (
        <div class="beside spread">
          <p class="quiet">{t('collection-partly-shown', { messages: all.length })}</p>
          <button type="button" class="button" onClick={() => setLimit(all.length + STEP)}>
            {t('more-found')}
          </button>
        </div>
      )}
      {all.length ? (
        <ExportCollection look={look} name={name} />
      ) : (
        <Empty title={t('collection-empty')} text={t('no-collections-text')} />
      )}
    </>
  );
}

interface CollectedItemProps {
  item: CollectedMessageJson;
  look: LookJson;
  collection: string;
  onDone: () => void;
}

function CollectedItem({
  item: { place = {}, note, tags, collectedBy = '', collected = '', entry },
  look,
  collection,
  onDone,
}: CollectedItemProps): VNode {
  const { state, event = {} } = entry ?? {};
  const { text = '', files } = event;
  const time = originalTime(event) || (event.time ?? '');
  const sender = event.sender || event.person || '';
  const change = (more: object): Promise<unknown> =>
    request('AuditService/CollectMessages', { look, collection, messages: [place], ...more });
  return (
    <li>
      {entry ? (
        <>
          <a class="where" href={`/record/talks/${place.room}?all=&near=${place.seq}`}>
            <Avatar id={sender} size="s" />
            <strong>
              <AccountName id={sender} />
            </strong>
            <time dateTime={time}>{zonedMoment(Date.parse(time))}</time>
          </a>
          <small>
            <ConversationName look={look} room={place.room ?? ''} /> · {t('entry-number', { seq: place.seq ?? '' })}
            <TextKind event={event} />
            {event.imported && <ImportMark event={event} />}
            {state === 'CONTENT_STATE_REDACTED' && <span class="tag gone">{t('redacted')}</span>}
            {state === 'CONTENT_STATE_EDITED' && <span class="tag">{t('was-edited')}</span>}
          </small>
          <div class="text">
            {text ? <Text text={captionOf(text, files)} /> : <p>{otherTextOf(event)}</p>}
            {files && <Files event={event} look={look} />}
          </div>
          <Released event={event} />
          <Scheduled event={event} />
          <Readers look={look} room={place.room ?? ''} event={event} />
        </>
      ) : (
        <p class="deleted">{t('collected-gone')}</p>
      )}
      <div class="said-of-it">
        {note && <p>{note}</p>}
        {tags?.map(tag => (
          <span key={tag} class="tag">
            {tag}
          </span>
        ))}
        <small>
          {t('collected-by', { who: nameOf(personOf(collectedBy).value), day: dateOf(Date.parse(collected)) })}
        </small>
      </div>
      <div class="beside">
        {entry && (
          <FormDialog
            title={t('change-note')}
            action={t('save')}
            isLink
            submit={form => change({ note: String(form.get('note')).trim(), tags: tagsOf(String(form.get('tags'))) })}
            onDone={onDone}
          >
            <NoteFields note={note} tags={tags} />
          </FormDialog>
        )}
        <Popup label={t('more')} button="⋯">
          {close => (
            <MenuItem
              danger
              onClick={() => {
                close();
                change({ remove: true }).then(onDone, showError);
              }}
            >
              {t('take-out')}
            </MenuItem>
          )}
        </Popup>
      </div>
    </li>
  );
}
