// Shows which users have reacted to a message.
import type { VNode } from 'preact';
import type { PersonReactionsJson } from '../../gen/hansard/v1/message_pb.ts';
import { language } from '../../model/time.ts';
import type { Entry } from '../../model/timeline.ts';
import { openedRoom } from '../room/open-room.ts';
import { hasLevel3 } from '../server.ts';
import { personOf } from '../session.ts';
import { authorOf } from '../ui/avatar.tsx';
import { EmojiOf } from '../ui/custom-emoji.tsx';
import { nameOf } from '../ui/name.ts';
import { t } from '../words.ts';
import { ListState, PeopleList, showDialog } from './dialogs.tsx';
import { type Listed, readList, useMessageData } from './reading.ts';

const MAX_IN_TIP = 12;

function useReactors({ event: { room = '', seq = '' }, reactions }: Entry): Listed<PersonReactionsJson> {
  const read = async (): Promise<Listed<PersonReactionsJson>> => {
    if (hasLevel3.peek()) return readList('ListReactions', 'people', { room, seq });
    // Below feature level 3, only the reactions in the loaded part of the history are known.
    const items = reactions.flatMap(({ reaction }) =>
      (openedRoom(room)?.reactorsOf(Number(seq), reaction) ?? []).map(person => ({ person, reactions: [reaction] })),
    );
    return { items, incomplete: items.length < reactions.reduce((sum, { people }) => sum + people, 0) };
  };
  return useMessageData(room, seq, ['reaction', 'reaction_ended'], read) ?? {};
}

const peopleWith = (all: PersonReactionsJson[], reaction: string): string[] =>
  all.flatMap(({ person, reactions }) => (reactions?.includes(reaction) ? authorOf(person) : []));

export function ReactorsTip({ id, entry, reaction }: { id: string; entry: Entry; reaction: string }): VNode | null {
  const { items = [] } = useReactors(entry);
  const names = peopleWith(items, reaction)
    .slice(0, MAX_IN_TIP)
    .map(person => nameOf(personOf(person).value))
    .sort((a, b) => a.localeCompare(b));
  if (!names.length) return null;
  const others = (entry.reactions.find(other => other.reaction === reaction)?.people ?? 0) - names.length;
  if (others > 0) names.push(t('reactors-others', { others }));
  return (
    <p id={id} class="reactors-tip" role="tooltip">
      <EmojiOf text={reaction} /> {new Intl.ListFormat(language()).format(names)}
    </p>
  );
}

export function showReactors(entry: Entry): void {
  showDialog(t('who-reacted'), <Reactors entry={entry} />);
}

function Reactors({ entry }: { entry: Entry }): VNode {
  const listed = useReactors(entry);
  const { items = [] } = listed;
  const groups = [...new Set(items.flatMap(({ reactions = [] }) => reactions))].map(reaction => ({
    reaction,
    people: peopleWith(items, reaction),
  }));
  groups.sort((a, b) => b.people.length - a.people.length);
  return (
    <>
      {groups.map(({ reaction, people }) => (
        <section key={reaction}>
          <h3>
            <EmojiOf text={reaction} /> {people.length}
          </h3>
          <PeopleList people={people.map(id => ({ id }))} />
        </section>
      ))}
      <ListState of={listed} />
    </>
  );
}
