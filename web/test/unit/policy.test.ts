// Promise barriers-hold.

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
  const policy = parsePolicy(TEXT);
  assert.deepEqual(policy.segments[1], {
    name: 'research',
    groups: ['Equity "research"'],
    people: ['ann@example.com'],
  });
  assert.deepEqual(policy.holdRules, ['Deals']);
  const zonesOf = ({ name }: { name: string }): Zone[] => (name === 'customers' ? ['outside'] : ['inside', 'dmz']);
  const audiences = audiencesOf({ ...policy, segments: policy.segments }, zonesOf);
  assert.deepEqual(
    audiences.map(({ name }) => name),
    ['inside', 'outside', 'compliance', 'research', 'trading'],
  );
  const outcome = (first: string, second: string): string => {
    const [a, b] = [first, second].map(name => audiences.find(audience => audience.name === name));
    assert.ok(a && b);
    return evaluateAll(policy, a, b)
      .map(({ meeting, rule }) => [meeting, rule?.name].filter(Boolean).join(': '))
      .join(', ');
  };
  assert.equal(outcome('research', 'trading'), 'never: Research and trading');
  assert.equal(outcome('trading', 'research'), 'never: Research and trading');
  assert.equal(outcome('trading', 'inside'), 'ask: Traders');
  assert.equal(outcome('trading', 'compliance'), 'free: Traders among themselves');
  assert.equal(outcome('research', 'inside'), 'free');
  assert.equal(outcome('research', 'outside'), 'ask');
});

test('a segment that spans zones lists every possible outcome', () => {
  const policy = parsePolicy('[[open]]\nname = "Sales"\nbetween = ["dmz"]\nand = ["outside"]');
  const sales = { name: 'sales', zones: ['inside', 'dmz'] as const };
  const outcomes = evaluateAll(policy, sales, { name: 'outside', zones: ['outside'] });
  assert.deepEqual(
    outcomes.map(({ meeting }) => meeting),
    ['ask', 'free'],
  );
});

test('webhook targets are read with their port, networks and flags', () => {
  const targets = `
[[webhook_targets]]
host = "*.corp.example.com"
port = 8080
networks = ["10.0.0.0/8", "fd00::1/128"]
allow_http = true
internal = false

[[webhook_targets]]
host = "ci.example.com"
networks = []
allow_http = false
internal = true
`;
  assert.deepEqual(parsePolicy(TEXT + targets).hookTargets, [
    {
      address: '*.corp.example.com:8080',
      networks: ['10.0.0.0/8', 'fd00::1/128'],
      allowsHttp: true,
      isInternal: false,
    },
    { address: 'ci.example.com', networks: [], allowsHttp: false, isInternal: true },
  ]);
});
