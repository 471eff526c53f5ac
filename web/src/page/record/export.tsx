// Exports a collection with its proofs, for recipients outside the company. A router builds the archive with the same
// code as `hansard audit export`, and the page saves it.
import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import type { LookJson } from '../../gen/hansard/v1/audit_pb.ts';
import { faultOf, Refused } from '../../session/fault.ts';
import { save } from '../files/opened.ts';
import { messageOf } from '../room/open-room.ts';
import { httpAccess } from '../session.ts';
import { t } from '../words.ts';

const FORMATS = ['html', 'eml', 'rsmf'];

interface Options {
  formats: string[];
  files: boolean;
  withoutNotes: boolean;
  numbers: string;
  firstNumber: number;
}

export interface ArchiveSummary {
  folder: string;
  filesLeftOut: number;
  /** Other places in which masked passages also appear. */
  shownElsewhere: string;
}

export const DEFAULT_OPTIONS: Options = {
  formats: ['html'],
  files: true,
  withoutNotes: false,
  numbers: '',
  firstNumber: 1,
};

/** Quotes text as a single shell word. */
const quoted = (text: string): string => (/^[\w.,/-]+$/.test(text) ? text : `'${text.replaceAll("'", `'\\''`)}'`);

function optionsOf(form: FormData): Options {
  return {
    formats: form.getAll('format').map(String),
    files: form.has('files'),
    withoutNotes: !form.has('notes'),
    numbers: String(form.get('numbers')).trim(),
    firstNumber: Number(form.get('first')) || 1,
  };
}

/** Returns the command line that produces the same export. */
function commandOf(look: LookJson, collection: string, options: Options, table: string): string {
  const { formats, files, withoutNotes, numbers, firstNumber } = options;
  const all = {
    collection,
    folder: './export',
    format: formats.join(),
    files,
    'without-notes': withoutNotes,
    numbers,
    'first-number': numbers && firstNumber > 1 && String(firstNumber),
    mask: table,
    case: look.case,
    reason: look.reason,
  };
  const flags = Object.entries(all).flatMap(([name, value]) =>
    value ? [value === true ? `--${name}` : `--${name} ${quoted(value)}`] : [],
  );
  return `hansard audit export ${flags.join(' ')}`;
}

/**
 * Encodes the file's raw bytes for the router to decode. `File.text` reads only UTF-8, and silently replaces other
 * bytes.
 */
async function base64Of(file: File): Promise<string> {
  const bytes = new Uint8Array(await file.arrayBuffer());
  return btoa(Array.from(bytes, byte => String.fromCharCode(byte)).join(''));
}

export async function saveArchive(body: object, signal?: AbortSignal): Promise<ArchiveSummary> {
  const [token] = await httpAccess();
  const headers = { authorization: `Bearer ${token}`, 'content-type': 'application/json' };
  const response = await fetch('/v1/collections/archive', {
    method: 'POST',
    headers,
    body: JSON.stringify(body),
    signal,
  });
  if (!response.ok) {
    const fault = faultOf(await response.json().catch(() => undefined));
    // Clear the reason, because the page's translations of these reasons refer to file uploads.
    throw new Refused({ ...fault, reason: '', message: fault.message || response.statusText });
  }
  const header = (name: string): string => decodeURIComponent(response.headers.get(`hansard-${name}`) ?? '');
  const folder = header('folder');
  save(await response.blob(), `${folder}.zip`);
  return { folder, filesLeftOut: Number(header('files-left-out')), shownElsewhere: header('shown-elsewhere') };
}

export function ExportCollection({ look, name }: { look: LookJson; name: string }): VNode {
  const [options, setOptions] = useState(DEFAULT_OPTIONS);
  const [table, setTable] = useState<File>();
  const [isBusy, setBusy] = useState(false);
  const [saved, setSaved] = useState<ArchiveSummary>();
  const [fault, setFault] = useState('');
  const start = async (event: SubmitEvent): Promise<void> => {
    event.preventDefault();
    setFault('');
    setSaved(undefined);
    setBusy(true);
    try {
      setSaved(
        await saveArchive({ ...look, collection: name, ...options, maskFile: table && (await base64Of(table)) }),
      );
    } catch (error) {
      setFault(messageOf(error));
    }
    setBusy(false);
  };
  return (
    <section class="hand-over">
      <h2>{t('hand-over')}</h2>
      <p class="quiet">{t('hand-over-text')}</p>
      <form
        class="fields"
        onInput={event => setOptions(optionsOf(new FormData(event.currentTarget)))}
        onSubmit={event => void start(event)}
      >
        <fieldset>
          <legend>{t('hand-over-as')}</legend>
          {FORMATS.map(format => (
            <label key={format} class="choice-line">
              <input
                type="checkbox"
                name="format"
                value={format}
                defaultChecked={DEFAULT_OPTIONS.formats.includes(format)}
              />
              {t('hand-over-format', { format })}
            </label>
          ))}
        </fieldset>
        <fieldset>
          <legend>{t('hand-over-with')}</legend>
          <label class="choice-line">
            <input type="checkbox" name="files" defaultChecked />
            {t('hand-over-files')}
          </label>
          <label class="choice-line">
            <input type="checkbox" name="notes" defaultChecked />
            {t('hand-over-notes')}
          </label>
        </fieldset>
        <label>
          {t('hand-over-numbers')}
          <input name="numbers" maxlength={40} pattern="[\w.\-]*" placeholder="ACME" autocomplete="off" />
        </label>
        <label>
          {t('hand-over-first')}
          <input name="first" type="number" min={1} max={999_999_999} defaultValue="1" disabled={!options.numbers} />
        </label>
        <label class="whole">
          {t('hand-over-blacken')}
          <input type="file" accept=".csv,.tsv,.txt" onChange={event => setTable(event.currentTarget.files?.[0])} />
          <small>{t('hand-over-blacken-text')}</small>
        </label>
        <div class="beside whole">
          <button type="submit" class="button primary" disabled={isBusy}>
            {t('export')}
          </button>
          {isBusy && <progress aria-label={t('exporting')} />}
        </div>
      </form>
      {fault && (
        <p class="fault" role="alert">
          {fault}
        </p>
      )}
      <div role="status">{saved && <Downloaded saved={saved} />}</div>
      <p class="quiet">{t('hand-over-command')}</p>
      <pre class="command" tabIndex={0}>
        <code>{commandOf(look, name, options, table?.name ?? '')}</code>
      </pre>
    </section>
  );
}

export function Downloaded({ saved: { folder, filesLeftOut, shownElsewhere } }: { saved: ArchiveSummary }): VNode {
  return (
    <>
      <p>
        {t('hand-over-done')} <code>hansard audit verify {folder}</code>
      </p>
      {filesLeftOut > 0 && <p>{t('hand-over-left-out', { files: filesLeftOut })}</p>}
      {shownElsewhere && <p class="fault">{`${t('hand-over-elsewhere')}\n  ${shownElsewhere}`}</p>}
    </>
  );
}
