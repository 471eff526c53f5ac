// The first line of a quoted or forwarded message. It links to the original only for readers who can open it.
import type { VNode } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import { HIDDEN_ORIGIN, type QuoteHead, splitQuote } from '../../model/quote.ts';
import type { Block } from '../../model/text.ts';
import { shortDateTimeOf } from '../../model/time.ts';
import { publicRooms } from '../directory.ts';
import { roomOf } from '../session.ts';
import { targetOf } from '../ui/text.tsx';
import { t } from '../words.ts';
import { useMessage } from './reading.ts';

interface Props {
  head: QuoteHead;
  room: string;
  seq: string;
}

/** Returns the source line of a quote and its remaining blocks, if the quote starts with a link to a message. */
export function withQuoteSource(blocks: Block[]): [source: VNode, blocks: Block[]] | undefined {
  const [head, rest = []] = splitQuote(blocks) ?? [];
  const { room = '', seq } = (head && targetOf(head.href.replace(HIDDEN_ORIGIN, location.origin))) ?? {};
  return head && seq ? [<Source head={head} room={room} seq={seq} />, rest] : undefined;
}

// Asking for a message in another room would be refused, so only members ask.
const Source = (props: Props): VNode =>
  roomOf(props.room).value ? <MemberSource {...props} /> : <OutsiderSource {...props} />;

const MemberSource = (props: Props): VNode => (
  <SourceLine {...props} isOpen={useMessage(props.room, props.seq) !== null} />
);

function OutsiderSource(props: Props): VNode {
  const [isPublic, setPublic] = useState(false);
  useEffect(() => {
    publicRooms().then(
      rooms => setPublic(rooms.some(({ id }) => id === props.room)),
      () => undefined,
    );
  }, [props.room]);
  return <SourceLine {...props} isOpen={isPublic} />;
}

function SourceLine({ head, room, seq, isOpen }: Props & { isOpen: boolean }): VNode {
  const { author, roomName, time, messenger } = head;
  const name = <strong dir="auto">{author}</strong>;
  return (
    <p class="quote-source">
      {isOpen ? <a href={`/rooms/${room}/${seq}`}>{name}</a> : name}
      {time !== undefined && (
        <small>
          {' · '}
          <bdi>{roomName ? `#${roomName}` : t('forward-unnamed')}</bdi>
          {' · '}
          {shortDateTimeOf(time)}
        </small>
      )}
      {messenger && <small class="import-mark"> {t('import-mark', { source: messenger })}</small>}
    </p>
  );
}
