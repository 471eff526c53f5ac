import { ShieldQuestionMark } from 'lucide';
import type { VNode } from 'preact';
import type { EndingRuleJson } from '../../gen/hansard/v1/policy_pb.ts';
import { Icon } from '../ui/icon.tsx';
import { t } from '../words.ts';
import { namesOf } from './names.ts';

/** Warns about a rule that holds the messages of users who have no reviewer. */
export function Unreviewed({ rule: { rule = '', people = '0', some } }: { rule: EndingRuleJson }): VNode {
  return (
    <>
      <Icon of={ShieldQuestionMark} size={20} />
      <span>
        {t('unreviewed', { rule, people: Number(people), names: namesOf(some) })}{' '}
        <a href="/record/cases">{t('unreviewed-cases')}</a>
      </span>
    </>
  );
}
