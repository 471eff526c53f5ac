// A room's message list. It is virtualised, is a single tab stop, and restores its scroll position.
import { ArrowDown } from 'lucide';
import type { VNode } from 'preact';
import { useEffect, useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks';
import { firstNewIndex } from '../../model/new-line.ts';
import { fullDateTimeOf } from '../../model/time.ts';
import type { Entry } from '../../model/timeline.ts';
import { hasLevel3 } from '../server.ts';
import { me, roomOf, unsent } from '../session.ts';
import { type Anchor, type AnchoredList, useAnchoredList } from '../ui/anchored.ts';
import { Icon } from '../ui/icon.tsx';
import { focusNext, isTouch } from '../ui/keys.ts';
import { t } from '../words.ts';
import { writingExtras } from '../writing/lazy.ts';
import { canSeeMessages, isUnattended } from './in-view.ts';
import { Row } from './message.tsx';
import type { OpenRoom } from './open-room.ts';
import { hideTools, showTools } from './tools.tsx';
import { UnsentRow } from './unsent.tsx';

/** More history is loaded when fewer than this many rows remain at either end. */
const PREFETCH_ROWS = 30;
/** The focusable parts of a message: its author, links, files, reactions and replies. */
const FOCUSABLE = ':is(a, button):not(.tools *, dialog *)';

export function MessageList({ open }: { open: OpenRoom }): VNode {
  const scroller = useRef<HTMLDivElement>(null);
  const inPage = useRef<HTMLDivElement>(null);
  const rows = open.rows.value;
  const last = rows.at(-1)?.seq ?? 0;
  const pending = unsent.value.filter(({ room, method, body, seq, refused }) => {
    // A refused reply is also shown in its room, because its thread may have been closed.
    const isInRoom = refused || body.alsoInRoom;
    const isHere = room === open.id && (Number(body.threadSeq ?? 0) === open.root || (isInRoom && !open.root));
    // A pending edit is shown in its message, but a refused edit needs its own row.
    return isHere && (method === 'MessageService/SendMessage' || refused) && !(seq && seq <= last);
  });
  const pendingIds = pending.map(({ id }) => id).join();
  const extras = writingExtras.value;
  const newAbove = open.newAbove.value;
  const firstNew = useMemo(() => firstNewIndex(rows, newAbove, me.value, open.markedSeq), [rows, newAbove]);
  const isHidden = isUnattended(open.root);
  const [active, setActive] = useState(open.targetSeq);

  const keys = useMemo(() => [...rows.map(({ seq }) => seq), ...pending.map(({ id }) => id)], [rows, pendingIds]);
  const list = useAnchoredList({
    scroller,
    rows: inPage,
    keys,
    hasNewest: open.hasNewest.value,
    initial: initialAnchor(open),
    held: open.holdsDivider && firstNew ? rows[firstNew - 1]?.seq : undefined,
    onRest: () => markVisibleRead(open, list),
  });

  useLayoutEffect(() => {
    if (open.targetSeq) focusOn(scroller.current, open.targetSeq);
    const reading = open.reloads.peek();
    return () => {
      // Save the position, unless the history was reloaded at a different position.
      if (open.reloads.peek() === reading) open.savedAnchor = list.anchor;
    };
  }, [open, list]);

  // A thread's buttons may load after its messages, and must not push the target message out of view.
  useEffect(() => {
    if (open.root && open.targetSeq && !list.wasMoved) list.show(initialAnchor(open));
  }, [extras, hasLevel3.value]);

  useEffect(() => {
    // Most visits never scroll back, so until then older rows are loaded only to fill the window.
    if (list.first < (list.wasMoved ? PREFETCH_ROWS : 1)) void open.older();
    if (list.last > rows.length - PREFETCH_ROWS) void open.newer();
  }, [open, list.first, list.last, rows]);

  useEffect(() => {
    if (isHidden) return;
    const focused = (): void => markVisibleRead(open, list);
    addEventListener('focus', focused);
    return () => removeEventListener('focus', focused);
  }, [open, list, isHidden]);

  // Offline, the cached history ends with the newest message that can be shown.
  const isAtEnd = list.isNearEnd && (open.hasNewest.value || open.state.value === 'kept');
  const activeSeq = rows[open.indexOf(active)]?.seq === active && active ? active : last;

  const move = (event: KeyboardEvent): void => {
    const target = event.target as HTMLElement;
    const row = target.closest<HTMLElement>('[data-seq]');
    // Buttons and menus handle their own keys. From a link in a text, the arrows move to the next message.
    if (!row || target.closest('.tools, [popover], dialog, textarea, input')) return;
    // Alt or Meta with an arrow key switches rooms or navigates back.
    if (event.altKey || event.metaKey) return;
    if (event.key === 'Enter' && target === row) {
      event.preventDefault();
      showTools(event);
      requestAnimationFrame(() => row.querySelector<HTMLElement>('.tools button')?.focus());
    } else if (event.key === 'Escape' && target !== row) {
      event.preventDefault();
      row.focus();
    } else if ((event.key === 'ArrowLeft' || event.key === 'ArrowRight') && !target.matches('pre, .table')) {
      focusNext(event, row, FOCUSABLE, true);
    }
    const at = open.indexOf(Number(row.dataset.seq));
    const next = { ArrowUp: at - 1, ArrowDown: at + 1, Home: 0, End: rows.length - 1 }[event.key];
    const to = next === undefined ? undefined : rows[Math.max(0, Math.min(next, rows.length - 1))];
    if (!to) return;
    event.preventDefault();
    setActive(to.seq);
    list.reveal(to.seq);
    requestAnimationFrame(() => focusOn(scroller.current, to.seq));
  };

  const focused = (event: FocusEvent): void => {
    const target = event.target as HTMLElement;
    const row = target.closest<HTMLElement>('[data-seq]');
    if (!row) return;
    const isFromOutside = !scroller.current?.contains(event.relatedTarget as Node | null);
    // Keyboard focus from outside should land on the message, not on a link at the end of its text.
    if (isFromOutside && target.closest('.text') && target.matches(':focus-visible')) return row.focus();
    // On a phone, the toolbar of a linked message would cover the message above it.
    if (!isTouch() || Number(row.dataset.seq) !== open.targetSeq) showTools(event);
    setActive(Number(row.dataset.seq));
  };

  /**
   * Anchors the scroll position: a text expands downwards from the reading position, and collapses towards its button.
   */
  const anchorFolding = ({ target, currentTarget }: MouseEvent): void => {
    const toggle = (target as Element).closest('.text-toggle');
    const row = toggle?.closest('.row');
    if (!toggle || !row) return;
    const held = toggle.matches('[aria-expanded=true]') ? row : row.previousElementSibling;
    const key = Number((held ?? row).querySelector<HTMLElement>('[data-seq]')?.dataset.seq);
    const edge = (currentTarget as Element).getBoundingClientRect().top;
    list.show({ key, at: held ? held.getBoundingClientRect().bottom - edge : 'top' });
  };

  const toEnd = (): void => {
    open.toNewest();
    if (open.hasNewest.value || open.state.value === 'kept') list.show('end');
    else void open.open(roomOf(open.id).peek()?.head);
  };

  const pendingCount = useRef(pending.length);
  useEffect(() => {
    if (pending.length > pendingCount.current) toEnd();
    pendingCount.current = pending.length;
  }, [pendingIds]);

  return (
    <div class="messages">
      {/* biome-ignore lint/a11y/noStaticElementInteractions: the rows inside are focusable */}
      <div
        class="scroller"
        ref={scroller}
        onKeyDown={move}
        onPointerOver={event => {
          showTools(event);
          addTimeTooltip(event);
        }}
        onPointerLeave={hideTools}
        onClickCapture={anchorFolding}
        onClick={showTools}
        onContextMenu={showTools}
        onFocusCapture={focused}
      >
        <div class="rows" ref={inPage}>
          {keys.slice(list.first, list.last).map((key, offset) => {
            const index = list.first + offset;
            const entry = rows[index];
            const unsentItem = pending[index - rows.length];
            return (
              <div key={key} class="row">
                {entry ? (
                  <Row
                    entry={entry}
                    before={rows[index - 1]}
                    timeAbove={timeAbove(rows, index)}
                    isFirstNew={index === firstNew}
                    isActive={entry.seq === activeSeq}
                    isInThread={open.root > 0}
                    isTarget={entry.seq === open.targetSeq}
                  />
                ) : (
                  unsentItem && (
                    <UnsentRow
                      unsent={unsentItem}
                      isContinuation={index > rows.length || rows.at(-1)?.event.sender === me.value}
                    />
                  )
                )}
              </div>
            );
          })}
        </div>
      </div>
      {extras && !open.root && <extras.FollowRequests open={open} />}
      {!isAtEnd && (
        <button type="button" class="to-end" onClick={toEnd}>
          <Icon of={ArrowDown} size={16} /> {t('to-newest')}
        </button>
      )}
    </div>
  );
}

/** Adds the full date and time as a tooltip on hover. Formatting it costs more than rendering the rest of a row. */
function addTimeTooltip({ target }: PointerEvent): void {
  const time = (target as Element).closest<HTMLTimeElement>('time:not([title])');
  if (time) time.title = fullDateTimeOf(Date.parse(time.dateTime));
}

/** Returns the initial position: the linked message, the saved position, the first unread message, or the end. */
function initialAnchor(open: OpenRoom): Anchor {
  const rows = open.rows.peek();
  const at = (seq: number, align: 'top' | 'middle'): Anchor => {
    const row = rows[Math.min(open.indexOf(seq), rows.length - 1)];
    return row ? { key: row.seq, at: align } : 'end';
  };
  const newAbove = open.newAbove.peek();
  if (open.targetSeq) return at(open.targetSeq, 'middle');
  if (open.savedAnchor || newAbove === undefined) return open.savedAnchor ?? 'end';
  const firstNew = firstNewIndex(rows, newAbove, me.peek(), open.markedSeq) ?? open.indexOf(newAbove + 1);
  return at(rows[firstNew - 1]?.seq ?? newAbove, 'top');
}

function focusOn(scroller: HTMLElement | null, seq: number): void {
  scroller?.querySelector<HTMLElement>(`[data-seq="${seq}"]`)?.focus({ preventScroll: true });
}

/** Marks the visible rows as read, if the user can see them. */
function markVisibleRead(open: OpenRoom, list: AnchoredList): void {
  if (!canSeeMessages(open.root)) return;
  // Once the user scrolls to the end, the messages that they skipped by following a link also count as read.
  if (list.wasMoved && list.anchor === 'end' && open.hasNewest.peek()) open.toNewest();
  const seen = list.visibleRange();
  if (seen) open.markSeen(...seen);
}

/** Returns the time of the nearest row above, skipping those that have no time, such as gaps. */
function timeAbove(rows: readonly Entry[], at: number): number {
  let above = at - 1;
  while (rows[above]?.time === 0) above--;
  return rows[above]?.time ?? 0;
}
