// Promise walls-hold.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { audiencesOf, evaluateAll, parsePolicy, type Zone } from '../../src/model/policy.ts';

/** A policy in the format that `GetPolicy` returns. */
const TEXT = `[approval]
by = ["compliance"]
days = 30

[segments."compliance"]
groups = ["Compliance"]
people = []

[segments."research"]
groups = ["Equity \\"research\\""]
people = ["ann@example.com"]

[segments."trading"]
groups = ["Trading desk"]
people = []

[segments."customers"]
groups = ["Customers"]
people = []

[[wall]]
name = "Research and trading"
between = ["research"]
and = ["trading"]
note = "Questions: compliance."

[[contacts]]
name = "Traders"
between = ["trading"]
and = ["everybody"]

[[open]]
name = "Traders among themselves"
between = ["trading"]
and = ["trading", "compliance"]

[[content]]
name = "Deals"
between = ["everybody"]
and = ["outside"]
words = ["project falcon"]
answer = "hold"
`;

test('the policy table evaluates rules as the server does', () => {
  const book = parsePolicy(TEXT);
  assert.deepEqual(book.segments[1], {
    name: 'research',
    groups: ['Equity "research"'],
    people: ['ann@example.com'],
  });
  assert.deepEqual(book.holdRules, ['Deals']);
  const zonesOf = ({ name }: { name: string }): Zone[] => (name === 'customers' ? ['outside'] : ['inside', 'dmz']);
  const kinds = audiencesOf({ ...book, segments: book.segments }, zonesOf);
  assert.deepEqual(
    kinds.map(({ name }) => name),
    ['inside', 'outside', 'compliance', 'research', 'trading'],
  );
  const said = (one: string, other: string): string => {
    const [a, b] = [one, other].map(name => kinds.find(kind => kind.name === name));
    assert.ok(a && b);
    return evaluateAll(book, a, b)
      .map(({ meeting, rule }) => [meeting, rule?.name].filter(Boolean).join(': '))
      .join(', ');
  };
  assert.equal(said('research', 'trading'), 'never: Research and trading');
  assert.equal(said('trading', 'research'), 'never: Research and trading');
  assert.equal(said('trading', 'inside'), 'ask: Traders');
  assert.equal(said('trading', 'compliance'), 'free: Traders among themselves');
  assert.equal(said('research', 'inside'), 'free');
  assert.equal(said('research', 'outside'), 'ask');
});

test('a segment that spans zones lists every possible outcome', () => {
  const book = parsePolicy('[[open]]\nname = "Sales"\nbetween = ["dmz"]\nand = ["outside"]');
  const sales = { name: 'sales', zones: ['inside', 'dmz'] as const };
  const found = evaluateAll(book, sales, { name: 'outside', zones: ['outside'] });
  assert.deepEqual(
    found.map(({ meeting }) => meeting),
    ['ask', 'free'],
  );
});
