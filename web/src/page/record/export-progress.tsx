// Runs the export of a user's messages, downloads its parts, and shows its progress.
import type { VNode } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import type { LookJson } from '../../gen/hansard/v1/audit_pb.ts';
import type { Part, UserExport } from '../../model/user-export.ts';
import { messageOf } from '../room/open-room.ts';
import { t } from '../words.ts';
import { type ArchiveSummary, DEFAULT_OPTIONS, Downloaded, saveArchive } from './export.tsx';

interface State {
  job?: UserExport;
  withFiles?: boolean;
  /** Set while the export runs. */
  running?: AbortController | undefined;
  fault?: string;
  /** The outcome of each part's last download. A string describes a failure. */
  downloads: Map<Part, ArchiveSummary | string>;
}

interface Exporting extends State {
  isDone: boolean;
  start(job: UserExport, withFiles: boolean): void;
  /** Finishes the remaining steps. Downloads `parts`, or by default all parts that are still missing. */
  resume(parts?: Part[]): void;
  cancel(): void;
  discard(): void;
}

export function useExport(look: LookJson): Exporting {
  const state = useRef<State>({ downloads: new Map() });
  const [, rerender] = useState({});
  const update = (changes: Partial<State> = {}): void => {
    Object.assign(state.current, changes);
    rerender({});
  };
  const missing = (): Part[] =>
    state.current.job?.parts?.filter(part => typeof state.current.downloads.get(part) !== 'object') ?? [];
  const download = async (part: Part, signal: AbortSignal): Promise<void> => {
    const body = { ...look, ...DEFAULT_OPTIONS, collection: part.name, files: state.current.withFiles };
    state.current.downloads.delete(part);
    update();
    const outcome = await saveArchive(body, signal).catch(error => {
      signal.throwIfAborted();
      return messageOf(error);
    });
    state.current.downloads.set(part, outcome);
  };
  const resume = async (parts?: Part[]): Promise<void> => {
    const running = new AbortController();
    update({ running, fault: '' });
    try {
      await state.current.job?.run(running.signal, update);
      // A router builds one archive at a time.
      for (const part of parts ?? missing()) await download(part, running.signal);
      update({ running: undefined });
    } catch (error) {
      if (!running.signal.aborted) update({ running: undefined, fault: messageOf(error) });
    }
  };
  const cancel = (): void => {
    state.current.running?.abort();
    update({ running: undefined });
  };
  useEffect(() => () => state.current.running?.abort(), []);
  return {
    ...state.current,
    isDone: Boolean(state.current.job?.isComplete) && !missing().length,
    start(job, withFiles) {
      state.current = { job, withFiles, downloads: new Map() };
      void resume();
    },
    resume: parts => void resume(parts),
    cancel,
    discard() {
      cancel();
      state.current = { downloads: new Map() };
    },
  };
}

interface Props {
  job: UserExport;
  exporting: Exporting;
  onClose: () => void;
}

export function ExportProgress({ job, exporting, onClose }: Props): VNode {
  const { running, fault, isDone } = exporting;
  const { found, collected, parts, isComplete } = job;
  const saved = parts?.filter(part => typeof exporting.downloads.get(part) === 'object').length ?? 0;
  const step = isDone ? (found ? 'done' : 'empty') : isComplete ? 'downloading' : parts ? 'collecting' : 'listing';
  return (
    <>
      <p role="status">
        {!running && !isDone && `${t('user-export-stopped')} `}
        {t('user-export-step', { step, found, collected, saved, parts: parts?.length ?? 0 })}
      </p>
      {running && step === 'collecting' && <progress aria-label={t('user-export')} max={found} value={collected} />}
      {running && step !== 'collecting' && <progress aria-label={t('user-export')} />}
      {isComplete && found > 0 && (
        <>
          <ul class="lines">
            {parts?.map(part => (
              <PartLine key={part.name} part={part} exporting={exporting} />
            ))}
          </ul>
          <p class="quiet">{t('user-export-options')}</p>
        </>
      )}
      {fault && (
        <p class="fault" role="alert">
          {fault}
        </p>
      )}
      <footer>
        <button type="button" class="button" onClick={running ? exporting.cancel : exporting.discard}>
          {t(running ? 'cancel' : 'user-export-new')}
        </button>
        {!running && (
          <button type="button" class="button primary" onClick={isDone ? onClose : () => exporting.resume()}>
            {t(isDone ? 'user-export-done' : 'user-export-resume')}
          </button>
        )}
      </footer>
    </>
  );
}

function PartLine({ part, exporting }: { part: Part; exporting: Exporting }): VNode {
  const outcome = exporting.downloads.get(part);
  return (
    <li>
      <div>
        <a href={`/record/collections?name=${encodeURIComponent(part.name)}`}>{part.name}</a>
        <small>{t('user-export-size', { entries: part.size })}</small>
      </div>
      <button type="button" class="button" disabled={!!exporting.running} onClick={() => exporting.resume([part])}>
        {t('user-export-download')}
      </button>
      {outcome && (
        <div class="outcome">
          {typeof outcome === 'object' ? (
            <Downloaded saved={outcome} />
          ) : (
            <p class="fault" role="alert">
              {outcome}
            </p>
          )}
        </div>
      )}
    </li>
  );
}
