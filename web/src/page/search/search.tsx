// The page for searching all messages that the user may see.
import { ArrowLeft, Search as Glass } from 'lucide';
import type { VNode } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import { partialFilter, type Query, readQuery, searchUrl } from '../../model/search.ts';
import { dayAndTimeOf } from '../../model/time.ts';
import { HISTORY_UNAVAILABLE } from '../../session/fault.ts';
import { clusterNow } from '../../shared/clock.ts';
import { navigate, queryParams } from '../route.ts';
import { hasLevel3 } from '../server.ts';
import { Icon } from '../ui/icon.tsx';
import { Empty, Loading } from '../ui/states.tsx';
import { t, translateReason } from '../words.ts';
import { Filters } from './filters.tsx';
import { Hits } from './hits.tsx';
import { loadMoreResults, repeatSearch, runSearch, type SearchResults, searchResults } from './results.ts';
import { useSuggestions } from './suggest.tsx';

const DEBOUNCE_MS = 200;
/** The index normally lags by seconds. A larger lag is shown to the user. */
const MAX_LAG_MS = 30_000;

export function Search(): VNode {
  const query = readQuery(queryParams());
  const address = searchUrl(query);
  const field = useRef<HTMLInputElement>(null);
  useEffect(() => runSearch(query), [address]);
  // When the user returns to existing results, leave the focus in the list.
  useEffect(() => {
    if (!searchResults.peek().hits.length) field.current?.focus();
  }, []);
  const change = (change: Partial<Query>): void =>
    navigate(searchUrl({ ...readQuery(queryParams()), ...change }), true);
  const down = (event: KeyboardEvent): void => {
    const first = document.querySelector<HTMLElement>('.hits a');
    if (event.key !== 'ArrowDown' || !first) return;
    event.preventDefault();
    first.focus();
  };
  return (
    <main class="page">
      <header class="page-head">
        <a class="icon-button back" href="/" aria-label={t('back')}>
          <Icon of={ArrowLeft} size={20} />
        </a>
        <h1 class="unseen">{t('search')}</h1>
        <Field field={field} query={query} change={change} onKeyDown={down} />
      </header>
      <Filters query={query} change={change} />
      <div class="page-content found">
        <Content query={query} found={searchResults.value} toField={() => field.current?.focus()} />
      </div>
    </main>
  );
}

interface FieldProps {
  field: { current: HTMLInputElement | null };
  query: Query;
  change: (change: Partial<Query>) => void;
  onKeyDown: (event: KeyboardEvent) => void;
}

/** The search field. It keeps its own text while the user types. */
function Field({ field, query, change, onKeyDown }: FieldProps): VNode {
  const { text } = query;
  const [typed, setTyped] = useState(text);
  const submitted = useRef(text);
  const submit = (): void => {
    submitted.current = typed;
    change({ text: typed });
  };
  useEffect(() => {
    // A partially typed filter would find nothing.
    if (typed === submitted.current || partialFilter(typed)) return;
    const timer = setTimeout(submit, DEBOUNCE_MS);
    return () => clearTimeout(timer);
  }, [typed]);
  // The text changed through the URL, for example with the browser's Back button.
  useEffect(() => {
    if (text === submitted.current) return;
    submitted.current = text;
    setTyped(text);
  }, [text]);
  const suggestions = useSuggestions(typed === submitted.current ? '' : typed, (filter, id, rest) => {
    submitted.current = rest;
    setTyped(rest);
    if (filter === 'has') change({ text: rest, [id]: true });
    else change({ text: rest, [filter]: [...query[filter].filter(other => other !== id), id] });
  });
  return (
    <search class="search-field">
      <form
        onSubmit={event => {
          event.preventDefault();
          submit();
        }}
      >
        <Icon of={Glass} />
        <input
          ref={field}
          type="search"
          aria-label={t('search-label')}
          placeholder={t('search-label')}
          value={typed}
          maxlength={1024}
          autocomplete="off"
          onInput={event => setTyped(event.currentTarget.value)}
          onKeyDown={event => suggestions.key(event) || onKeyDown(event)}
        />
        {suggestions.list}
      </form>
    </search>
  );
}

function Content({ query, found, toField }: { query: Query; found: SearchResults; toField: () => void }): VNode {
  const { state, hits, next, address } = found;
  if (state === 'blank') return <Help />;
  if (typeof state === 'object') return <Empty title={t('cannot-search')} text={state.refused} />;
  const cause = found.needsArchive ? `${translateReason(HISTORY_UNAVAILABLE)} ` : '';
  const retrying = cause + t('search-silent-text');
  if (!hits.length && state === 'silent') return <Empty title={t('search-silent')} text={retrying} />;
  if (!hits.length && state === 'looking') return <Loading />;
  return (
    <>
      {found.incomplete && (
        <p class="search-incomplete" role="status">
          {t('search-incomplete')}{' '}
          <button type="button" class="link" onClick={() => repeatSearch(query)}>
            {t('try-again')}
          </button>
        </p>
      )}
      {hits.length ? (
        <Hits hits={hits} address={address} toField={toField} />
      ) : (
        !found.incomplete && <Empty title={t('nothing-found')} text={t('nothing-found-text')} />
      )}
      <footer>
        {next && (
          <button type="button" class="button" disabled={state !== 'found'} onClick={() => loadMoreResults(query)}>
            {t('more-found')}
          </button>
        )}
        <p class="quiet" role="status">
          {state === 'silent' ? retrying : <SearchedUntil found={found} />}
        </p>
      </footer>
    </>
  );
}

/** Shows the time up to which the index has been searched. */
function SearchedUntil({ found: { until, hits } }: { found: SearchResults }): VNode {
  const time = dayAndTimeOf(until);
  return (
    <>
      <span class="unseen">{t('so-many-found', { hits: hits.length })} </span>
      {until > 0 && t(clusterNow() - until > MAX_LAG_MS ? 'searched-behind' : 'searched-until', { time })}
    </>
  );
}

const HELP = ['"…"', 'deploy*', 'from:ann', 'in:ops', 'after:2026-03-01', 'has:mentions'];

function Help(): VNode {
  return (
    <section class="help">
      <h2>{t('search-help')}</h2>
      <dl class="facts">
        {(hasLevel3.value ? [...HELP, 'has:file'] : HELP).map((sign, at) => (
          <div key={sign}>
            <dt>
              <code>{sign}</code>
            </dt>
            <dd>{t('search-sign', { at })}</dd>
          </div>
        ))}
      </dl>
    </section>
  );
}
