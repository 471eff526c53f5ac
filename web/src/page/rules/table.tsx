// A matrix of the policy's verdict for each pair of zones and segments.
import type { VNode } from 'preact';
import { useEffect, useMemo, useState } from 'preact/hooks';
import type { ListGroupMembersResponseJson, PersonJson } from '../../gen/hansard/v1/person_pb.ts';
import {
  type Audience,
  audiencesOf,
  evaluateAll,
  type Policy,
  parsePolicy,
  type Segment,
  type Verdict,
  ZONES,
  type Zone,
} from '../../model/policy.ts';
import { findPeople } from '../directory.ts';
import { readGroups } from '../groups.ts';
import { call } from '../session.ts';
import { t } from '../words.ts';

/** The number of a group's members that are sampled to find its zones. */
const SAMPLE_SIZE = 200;

const zoneOf = ({ zone }: PersonJson): Zone =>
  zone === 'ZONE_DMZ' ? 'dmz' : zone === 'ZONE_OUTSIDE' ? 'outside' : 'inside';

async function zonesIn({ groups, people }: Segment): Promise<Zone[]> {
  const known = await readGroups();
  const members = groups.map(async name => {
    const group = known.find(group => group.name === name)?.id;
    if (!group) return [];
    const body = { group, pageSize: SAMPLE_SIZE };
    return (await call<ListGroupMembersResponseJson>('PersonService/ListGroupMembers', body)).people ?? [];
  });
  const named = people.map(async name =>
    (await findPeople(name)).filter(({ id, userName }) => id === name || userName === name),
  );
  const found = new Set((await Promise.all([...members, ...named])).flat().map(zoneOf));
  return ZONES.filter(zone => found.has(zone));
}

export function Table({ text }: { text: string }): VNode | null {
  const policy = useMemo(() => parsePolicy(text), [text]);
  const [zones, setZones] = useState<ReadonlyMap<string, Zone[]>>(new Map());
  const [chosen, choose] = useState<[Audience, Audience]>();
  useEffect(() => {
    let isCurrent = true;
    const all = policy.segments.map(async segment => [segment.name, await zonesIn(segment)] as const);
    Promise.all(all).then(
      found => isCurrent && setZones(new Map(found)),
      () => undefined,
    );
    return () => {
      isCurrent = false;
    };
  }, [policy]);
  const audiences = audiencesOf(policy, ({ name }) => (zones.get(name)?.length ? (zones.get(name) ?? []) : ['inside']));
  if (!policy.rules.length) return null;
  return (
    <section>
      <h2>{t('sides')}</h2>
      {/* A scrollable region must be focusable. */}
      <div class="sides" tabIndex={0}>
        <table>
          <thead>
            <tr>
              <td />
              {audiences.map(({ name }) => (
                <th key={name} scope="col">
                  {nameOfAudience(name)}
                </th>
              ))}
            </tr>
          </thead>
          <tbody>
            {audiences.map(one => (
              <tr key={one.name}>
                <th scope="row">{nameOfAudience(one.name)}</th>
                {audiences.map(other => (
                  <Cell key={other.name} found={evaluateAll(policy, one, other)} onClick={() => choose([one, other])} />
                ))}
              </tr>
            ))}
          </tbody>
        </table>
      </div>
      <p class="quiet" role="status">
        {chosen ? <Explanation policy={policy} pair={chosen} /> : t('sides-hint')}
      </p>
    </section>
  );
}

/** Returns the common verdict, or `depends` if the verdicts differ. */
const meetingOf = (found: Verdict[]): string =>
  found.length > 1 && new Set(found.map(({ meeting }) => meeting)).size > 1 ? 'depends' : (found[0]?.meeting ?? 'free');

function Cell({ found, onClick }: { found: Verdict[]; onClick: () => void }): VNode {
  const meeting = meetingOf(found);
  return (
    <td class={meeting}>
      <button type="button" onClick={onClick}>
        {t('sides-meeting', { meeting })}
      </button>
    </td>
  );
}

function Explanation({ policy, pair: [one, other] }: { policy: Policy; pair: [Audience, Audience] }): VNode {
  return (
    <>
      <strong>{t('sides-pair', { one: nameOfAudience(one.name), other: nameOfAudience(other.name) })}</strong>{' '}
      {evaluateAll(policy, one, other).map(({ meeting, rule }) => (
        <span key={meeting + rule?.name}>
          {t('sides-why', { meeting })} {rule && t('sides-rule', { rule: rule.name })}. {rule?.note}{' '}
        </span>
      ))}
    </>
  );
}

const nameOfAudience = (name: string): string =>
  (ZONES as readonly string[]).includes(name) ? t('zone', { zone: name }) : name;
