// The policy page for operators: who may message whom, each version with its changes and effects, and new proposals.
import type { VNode } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import type { GetPolicyResponseJson, ProposePolicyResponseJson } from '../../gen/hansard/v1/policy_pb.ts';
import { dateOf } from '../../model/time.ts';
import { acts, readActs } from '../acts.ts';
import { Acts } from '../operate/acts.tsx';
import { messageOf } from '../room/open-room.ts';
import { asked, go } from '../route.ts';
import { call, request } from '../session.ts';
import { Page } from '../ui/page.tsx';
import { Empty, Loading } from '../ui/states.tsx';
import { say } from '../ui/toast.tsx';
import { t } from '../words.ts';
import { Changes } from './changes.tsx';
import { Rehearsal } from './rehearsal.tsx';
import { Splits } from './splits.tsx';
import { Table } from './table.tsx';

/** A template for the first policy. It is commented out, so that it has no effect until edited. */
const EXAMPLE = `# [segments.support]
# groups = ["Support"]

# [[contacts]]
# name = "External contacts need approval"
# between = ["outside"]
# and = ["everybody"]
# note = "Send a contact request first."

# [[open]]
# name = "Support can message customers"
# between = ["support"]
# and = ["outside"]
`;

/** Keyed by the version that each draft is based on. */
const drafts = new Map<number, string>();

type Book = Required<Pick<GetPolicyResponseJson, 'version' | 'text'>> & { since?: string | undefined };

async function readBook(version: number): Promise<Book> {
  const found = await call<GetPolicyResponseJson>('PolicyService/GetPolicy', { version: String(version) });
  return { version: found.version ?? '0', text: found.text ?? '', since: found.since };
}

export function Rules(): VNode {
  const [force, setForce] = useState<Book>();
  const [fault, setFault] = useState('');
  // The active policy changes when a request is approved.
  useEffect(() => {
    readBook(0).then(setForce, error => setFault(messageOf(error)));
  }, [acts.value]);
  const newest = force ? (versionsOf(force)[0] ?? 0) : 0;
  const wanted = Number(asked().get('version') ?? force?.version) || newest;
  return (
    <Page title={t('rules')}>
      <Acts only="putUpBook" />
      {fault ? (
        <Empty title={t('cannot-show')} text={fault} />
      ) : force ? (
        <Version key={wanted} version={wanted} force={force} />
      ) : (
        <Loading />
      )}
    </Page>
  );
}

/** Returns all versions that were ever proposed, newest first. */
function versionsOf(force: Book): number[] {
  const proposed = acts.value.map(({ what }) => Number(what?.putUpBook?.version ?? 0));
  const newest = Math.max(Number(force.version), ...proposed, Number(asked().get('version') ?? 0));
  return Array.from({ length: newest }, (_, at) => newest - at);
}

/** Holds the text being edited. It survives a visit to another page, such as the cases. */
function useDraft(version: number): [string | undefined, (text: string | undefined) => void] {
  const [draft, setDraft] = useState(drafts.get(version));
  const change = (text: string | undefined): void => {
    if (text === undefined) drafts.delete(version);
    else drafts.set(version, text);
    setDraft(text);
  };
  return [draft, change];
}

function Version({ version, force }: { version: number; force: Book }): VNode {
  const isForce = version === Number(force.version);
  const [other, setOther] = useState<Book>();
  const book = isForce ? force : other;
  const [draft, setDraft] = useDraft(version);
  const [isRehearsing, setRehearsing] = useState(false);
  const [fault, setFault] = useState('');
  const [checked, setChecked] = useState<string>();
  const [isBusy, setBusy] = useState(false);
  useEffect(() => {
    if (!isForce) readBook(version).then(setOther, error => setFault(messageOf(error)));
  }, [version, isForce]);
  if (!book) return fault ? <Empty title={t('cannot-show')} text={fault} /> : <Loading />;

  const text = draft ?? book.text;
  const propose = async (): Promise<void> => {
    setBusy(true);
    setFault('');
    try {
      const { act } = await request<ProposePolicyResponseJson>('PolicyService/ProposePolicy', { text });
      say(t('act-asked'));
      setDraft(undefined);
      readActs();
      go(`/rules?version=${act?.what?.putUpBook?.version ?? ''}`);
    } catch (error) {
      setFault(messageOf(error));
    }
    setBusy(false);
  };
  const versions = versionsOf(force);
  return (
    <>
      <div class="beside spread">
        <p class="quiet">{t('rules-text')}</p>
        {versions.length > 0 && (
          <select
            class="narrow"
            aria-label={t('rules-version')}
            onChange={event => go(`/rules?version=${event.currentTarget.value}`)}
          >
            {versions.map(one => (
              <option key={one} value={one} selected={one === version}>
                {t('rules-number', { version: one, force: one === Number(force.version) ? 'yes' : 'no' })}
              </option>
            ))}
          </select>
        )}
      </div>
      {version > 0 && (
        <p>{book.since ? t('rules-since', { day: dateOf(Date.parse(book.since)) }) : t('rules-never')}</p>
      )}
      {draft === undefined && book.text && <Table key={book.version} text={book.text} />}
      {draft === undefined ? (
        book.text && (
          <details class="whole-book" open={!isForce}>
            <summary>{t('rules-as-text')}</summary>
            <Changes before={isForce || !force.text ? book.text : force.text} after={book.text} />
          </details>
        )
      ) : (
        <textarea
          class="book"
          spellcheck={false}
          aria-label={t('rules-book')}
          value={draft}
          onInput={event => {
            setDraft(event.currentTarget.value);
            setChecked(undefined);
            setRehearsing(false);
          }}
        />
      )}
      {fault && (
        <p class="fault" role="alert">
          {fault}
        </p>
      )}
      <div class="beside wraps">
        {draft === undefined ? (
          <button type="button" class="button primary" onClick={() => setDraft(book.text || EXAMPLE)}>
            {t(version ? 'rules-edit' : 'rules-write')}
          </button>
        ) : (
          <>
            <button
              type="button"
              class="button primary"
              disabled={isBusy || !text.trim()}
              onClick={() => void propose()}
            >
              {t('rules-propose')}
            </button>
            <button type="button" class="button" onClick={() => setDraft(undefined)}>
              {t('discard')}
            </button>
          </>
        )}
        {text.trim() && (
          <button type="button" class="button" onClick={() => setChecked(text)}>
            {t('rules-check')}
          </button>
        )}
        {text.trim() && (
          <button type="button" class="button" onClick={() => setRehearsing(true)}>
            {t('rules-rehearse')}
          </button>
        )}
        {isForce && version > 0 && draft === undefined && (
          <button type="button" class="button" onClick={() => setChecked('')}>
            {t('rules-check-ended')}
          </button>
        )}
      </div>
      {checked !== undefined && <Splits key={checked} text={checked} />}
      {isRehearsing && <Rehearsal text={text} />}
    </>
  );
}
