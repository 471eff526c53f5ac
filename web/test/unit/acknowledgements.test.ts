import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Requests, withEvent } from '../../src/model/acknowledgements.ts';

test('each confirmation counts once, and survives a new due date', () => {
  let requests: Requests = new Map([['2', { acknowledgements: '1', headSeq: '9', due: 'Monday' }]]);
  for (const event of [
    { seq: '9', kind: 'acknowledged', sender: 'bob' },
    { seq: '10', kind: 'acknowledged', sender: 'ann', time: 'noon' },
    { seq: '10', kind: 'acknowledged', sender: 'ann', time: 'noon' },
    { seq: '11', kind: 'acknowledgement_asked', due: 'Friday' },
    { seq: '12', kind: 'acknowledged', sender: 'cy', time: 'night' },
  ])
    requests = withEvent(requests, { ...event, targetSeq: '2' }, 'ann');
  const { acknowledgements, acknowledged, due } = requests.get('2') ?? {};
  assert.deepEqual([acknowledgements, acknowledged, due], ['3', 'noon', 'Friday']);
});
