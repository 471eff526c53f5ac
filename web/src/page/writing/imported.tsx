// Marks imported history as a claim, and describes the room events of an import.
import type { VNode } from 'preact';
import { dateOf } from '../../model/time.ts';
import type { EventJson } from '../../shared/messages.ts';
import { authorOf } from '../ui/avatar.tsx';
import { t } from '../words.ts';
import { namesIn } from './arrivals.tsx';
import { closeDialog, showDialog } from './dialogs.tsx';

/** Returns the name of the messenger, such as "Slack" for `slack`. */
export const messengerOf = ({ imported }: EventJson): string =>
  (imported?.source ?? '').replace(/^./, first => first.toUpperCase());

const argsOf = (event: EventJson) => ({ source: messengerOf(event), date: dateOf(Date.parse(event.time ?? '')) });

/** The mark after a message's time. With `isButton` it opens the explanation, since touch screens have no tooltips. */
export function ImportMark({ event, isButton }: { event: EventJson; isButton?: boolean }): VNode {
  const args = argsOf(event);
  const [label, explanation] = [t('import-mark', args), t('import-explanation', args)];
  const explain = (): void =>
    showDialog(
      t('import-title'),
      <div class="fields">
        <p>{explanation}</p>
        <footer>
          <button type="button" class="button primary" onClick={closeDialog}>
            {t('close')}
          </button>
        </footer>
      </div>,
    );
  return isButton ? (
    <button
      type="button"
      class="import-mark"
      tabIndex={-1}
      title={explanation}
      aria-haspopup="dialog"
      onClick={explain}
    >
      {label}
    </button>
  ) : (
    <small class="import-mark" title={explanation}>
      {label}
    </small>
  );
}

/** Describes events of one kind. Only joins and former members come several at a time. */
function describe(events: readonly EventJson[]): string {
  const [event = {}] = events;
  const { kind = '', name = '', written } = event;
  const shown = kind === 'room_created' && !name ? 'conversation' : kind;
  // Without a time, the export does not say who pinned the message either.
  if (kind === 'pinned' && written)
    return t('import-pinned', { ...argsOf(event), who: namesIn(events), date: dateOf(Date.parse(written)) });
  return t('event-import', { ...argsOf(event), kind: shown, who: namesIn(events), name, people: events.length });
}

/** The text of an `imported` event, or of imported events that are not messages. */
export function ImportedEvent({
  events,
  isAudit,
}: {
  events: readonly EventJson[];
  isAudit?: boolean | undefined;
}): VNode {
  const shown = isAudit ? events : events.map(event => ({ ...event, sender: authorOf(event.sender) }));
  return <>{[...Map.groupBy(shown, ({ kind }) => kind).values()].map(describe).join(' · ')}</>;
}
