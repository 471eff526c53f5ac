// What is said of people beside their names.
import type { VNode } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import type { PersonJson } from '../gen/hansard/v1/person_pb.ts';
import { absenceAt } from '../model/absence.ts';
import { dayAndTimeOf, localTime } from '../model/time.ts';
import { clusterNow } from '../shared/clock.ts';
import { personOf, presenceOf, rereadPerson } from './session.ts';
import { nameOf } from './ui/name.ts';
import { t } from './words.ts';

const WORDS: Record<string, string> = {
  AVAILABILITY_AVAILABLE: 'available',
  AVAILABILITY_BUSY: 'busy',
  AVAILABILITY_AWAY: 'away',
};

/** How somebody can be reached: what they said outlives their session. */
export function reachOf(
  person: PersonJson | undefined,
  presence: string | undefined,
): { word: string; until: number; note: string } {
  const { availability = '', until = '', note = '' } = absenceAt(person?.absence, clusterNow()) ?? {};
  const end = Date.parse(until) || 0;
  const isKept = availability in WORDS && availability !== 'AVAILABILITY_AVAILABLE';
  if (isKept) return { word: WORDS[availability] ?? '', until: end, note };
  return { word: WORDS[presence ?? ''] ?? '', until: 0, note: '' };
}

/** In the head of a direct talk: what who is about to write wants to know. */
export function PersonSummary({ id }: { id: string }): VNode {
  useEffect(() => rereadPerson(id), [id]);
  const person = personOf(id).value;
  const { word, until, note } = reachOf(person, presenceOf(id).value?.availability);
  const time = useLocalTime(person?.timeZone ?? '');
  const parts = [
    // A phone has space for little more than the first. An absence is also said above the field.
    time && t('local-time', { time }),
    word && (until ? t('until', { word: t(word), time: dayAndTimeOf(until) }) : t(word)),
    note,
    person?.title,
    person?.office,
  ];
  return <p>{parts.filter(Boolean).join(' · ')}</p>;
}

/** To whoever is about to write: somebody will not read it soon. */
export function Absent({ id }: { id: string }): VNode | null {
  const person = personOf(id).value;
  const { word, until, note } = reachOf(person, undefined);
  if (!word) return null;
  const how = until ? t('until', { word: t(word), time: dayAndTimeOf(until) }) : t(word);
  return <>{[`${nameOf(person)}: ${how}`, note].filter(Boolean).join(' · ')}</>;
}

const MINUTE_MS = 60_000;

/** Somebody's own time, where it differs from the reader's. */
export function useLocalTime(timeZone: string): string {
  const [, look] = useState(0);
  useEffect(() => {
    const next = setInterval(() => look(Date.now()), MINUTE_MS);
    return () => clearInterval(next);
  }, []);
  const isOther = timeZone && timeZone !== Intl.DateTimeFormat().resolvedOptions().timeZone;
  return isOther ? localTime(timeZone) : '';
}
