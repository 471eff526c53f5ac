// The review queue: messages held for review, messages flagged by a rule, and random samples.
import type { VNode } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import type {
  ListReviewsResponseJson,
  LookJson,
  ReviewDecisionJson,
  ReviewItemJson,
} from '../../gen/hansard/v1/audit_pb.ts';
import { showError } from '../room/actions.ts';
import { messageOf } from '../room/open-room.ts';
import { call, personOf, request } from '../session.ts';
import { AccountName } from '../ui/account-name.tsx';
import { Avatar } from '../ui/avatar.tsx';
import { nameOf } from '../ui/name.ts';
import { Empty, Loading } from '../ui/states.tsx';
import { Text } from '../ui/text.tsx';
import { t } from '../words.ts';
import { WithAuditedAccess } from './audited-access.tsx';
import { RoomName } from './extent.tsx';
import { prefetchPeople } from './pages.ts';
import { zonedMoment } from './zoned.ts';

const PAGE = 50;
/** The maximum number of pages that one load reads. A page may be empty without being the last. */
const MAX_PAGES = 20;
const HELD = 'REVIEW_REASON_HELD';

export function Reviews(): VNode {
  const [isDecided, setDecided] = useState(false);
  return (
    <WithAuditedAccess>
      {look => (
        <>
          <div class="chips">
            {[false, true].map(decided => (
              <button
                key={String(decided)}
                type="button"
                class="chip"
                aria-pressed={decided === isDecided}
                onClick={() => setDecided(decided)}
              >
                {t(decided ? 'reviews-decided' : 'reviews-waiting')}
              </button>
            ))}
          </div>
          <Queue key={String(isDecided)} look={look} isDecided={isDecided} />
        </>
      )}
    </WithAuditedAccess>
  );
}

function Queue({ look, isDecided }: { look: LookJson; isDecided: boolean }): VNode {
  const [items, setItems] = useState<ReviewItemJson[]>();
  const [next, setNext] = useState('');
  const read = async (from: string): Promise<void> => {
    const found: ReviewItemJson[] = [];
    let pageToken = from;
    for (let page = 0; page < MAX_PAGES && (!page || (pageToken && found.length < PAGE)); page++) {
      const body = { look, decided: isDecided, pageSize: PAGE, pageToken };
      const response = await call<ListReviewsResponseJson>('AuditService/ListReviews', body);
      found.push(...(response.items ?? []));
      pageToken = response.nextPageToken ?? '';
    }
    prefetchPeople(found.flatMap(({ writer, peer, decidedBy }) => [writer, peer, decidedBy]));
    // Held messages are more urgent than messages that were already delivered.
    if (!isDecided) found.sort((a, b) => Number(b.reason === HELD) - Number(a.reason === HELD));
    setItems(before => (from ? [...(before ?? []), ...found] : found));
    setNext(pageToken);
  };
  useEffect(() => void read('').catch(showError), [look]);
  if (!items) return <Loading />;
  const done = (id: string | undefined): void => setItems(items.filter(item => item.id !== id));
  return (
    <>
      <ul class="reviews" aria-label={t('tab-reviews')}>
        {items.map(item => (
          <Item key={item.id} item={item} look={look} onDone={() => done(item.id)} />
        ))}
      </ul>
      {!items.length && !next && <Empty title={t('no-reviews')} text={isDecided ? '' : t('no-reviews-text')} />}
      {next && (
        <button type="button" class="button" onClick={() => void read(next).catch(showError)}>
          {t('more-found')}
        </button>
      )}
    </>
  );
}

function Item({ item, look, onDone }: { item: ReviewItemJson; look: LookJson; onDone: () => void }): VNode {
  const {
    reason = '',
    rules = [],
    room = '',
    writer = '',
    written = '',
    kind = '',
    text = '',
    topic,
    seq = '0',
    roomName,
    peer,
    files = [],
  } = item;
  return (
    <li class={reason === HELD ? 'held' : undefined}>
      <header>
        <Avatar id={writer} />
        <div>
          <strong>
            <AccountName id={writer} />
          </strong>
          <small>
            {peer ? t('review-to', { who: nameOf(personOf(peer).value) }) : roomName || <RoomName id={room} />} ·{' '}
            <time dateTime={written}>{zonedMoment(Date.parse(written))}</time>
            {kind !== 'message' && ` · ${t('review-kind', { kind, seq: item.targetSeq ?? '' })}`}
          </small>
        </div>
        <span class={reason === HELD ? 'tag gone' : 'tag'}>{t('review-reason', { reason })}</span>
      </header>
      <div class="text quoted">
        {text || topic ? (
          <Text text={[text, topic].filter(Boolean).join('\n\n')} />
        ) : (
          <p class="deleted">{t('review-gone')}</p>
        )}
      </div>
      {files.length > 0 && <small>{t('review-files', { names: files.map(({ name }) => name).join(', ') })}</small>}
      <small>
        {rules.length > 0 && t('review-rules', { rules: rules.join(', ') })}{' '}
        {seq !== '0' && <a href={`/record/talks/${room}?near=${seq}`}>{t('show-talk')}</a>}
      </small>
      {item.decision && item.decision !== 'REVIEW_DECISION_UNSPECIFIED' ? (
        <p class="quiet">
          {t('review-decided', {
            decision: item.decision,
            who: nameOf(personOf(item.decidedBy ?? '').value),
            time: zonedMoment(Date.parse(item.decided ?? '')),
          })}{' '}
          {item.note}
        </p>
      ) : (
        <Decide item={item} look={look} onDone={onDone} />
      )}
    </li>
  );
}

function Decide({
  item: { id, reason },
  look,
  onDone,
}: {
  item: ReviewItemJson;
  look: LookJson;
  onDone: () => void;
}): VNode {
  const [fault, setFault] = useState('');
  const [isBusy, setBusy] = useState(false);
  const decide = async (event: SubmitEvent): Promise<void> => {
    event.preventDefault();
    const decision = (event.submitter as HTMLButtonElement).value as ReviewDecisionJson;
    const typed = String(new FormData(event.currentTarget as HTMLFormElement).get('note')).trim();
    // The note is optional unless the message is held, so default to the name of the decision.
    const note = typed || t('review-decide', { decision });
    setBusy(true);
    setFault('');
    try {
      await request('AuditService/DecideReview', { case: look.case, id, decision, note });
      onDone();
    } catch (error) {
      setFault(messageOf(error));
      setBusy(false);
    }
  };
  const button = (decision: ReviewDecisionJson, kind = ''): VNode => (
    <button type="submit" value={decision} class={`button ${kind}`} disabled={isBusy}>
      {t('review-decide', { decision })}
    </button>
  );
  const isHeld = reason === HELD;
  return (
    <>
      <form class="decide" onSubmit={event => void decide(event)}>
        <input
          name="note"
          required={isHeld}
          maxlength={512}
          aria-label={t('review-note')}
          placeholder={t('review-note')}
          autocomplete="off"
        />
        {isHeld ? (
          <>
            {button('REVIEW_DECISION_RELEASED', 'primary')}
            {button('REVIEW_DECISION_REJECTED')}
          </>
        ) : (
          button('REVIEW_DECISION_SEEN')
        )}
      </form>
      {fault && (
        <p class="fault" role="alert">
          {fault}
        </p>
      )}
    </>
  );
}
