import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseCommand, parseReminder } from '../../src/model/commands.ts';

test('a command is one word after a leading slash', () => {
  assert.deepEqual(parseCommand('/Topic  a b '), { name: 'topic', rest: 'a b' });
  assert.deepEqual(parseCommand('/mute'), { name: 'mute', rest: '' });
  for (const text of ['/etc/hosts', '/index.html', '// note', ' /mute', '/', 'and /or'])
    assert.equal(parseCommand(text), undefined, text);
});

const inJune = (day: number, hour: number, minute = 0): number => new Date(2026, 5, day, hour, minute).getTime();
const WEDNESDAY = inJune(10, 14);

test('a reminder’s time is parsed before or after its text, in English and German', () => {
  for (const [text, what, time] of [
    ['me in 2h to call Bob', 'call Bob', inJune(10, 16)],
    ['me in 1h30m tea', 'tea', inJune(10, 15, 30)],
    ['me to log in in an hour', 'log in', inJune(10, 15)],
    ['me in 2 days about the 3 months', 'the 3 months', inJune(12, 14)],
    ['me to pay tomorrow at 3pm', 'pay', inJune(11, 15)],
    ['me tomorrow 10:30 to pay', 'pay', inJune(11, 10, 30)],
    ['me at 12am to sleep', 'sleep', inJune(11, 0)],
    ['me at 9 to pay', 'pay', inJune(11, 9)],
    ['me on Wednesday to pay', 'pay', inJune(17, 9)],
    ['mich in 1,5 Std. an die Post', 'die Post', inJune(10, 15, 30)],
    ['mich um 15 am Montag an die Post', 'die Post', inJune(15, 15)],
    ['mich heute um 17 Uhr an die Post', 'die Post', inJune(10, 17)],
  ] as const)
    assert.deepEqual(parseReminder(text, WEDNESDAY), { what, time }, text);
});

test('a reminder is rejected without a supported time or a text, or for another user', () => {
  for (const text of [
    '',
    'me to pay',
    'me tomorrow at 9',
    'me at 25:00 to pay',
    'me in 2 months to pay',
    '@bob to pay in 2h',
    'me to pay on Jan 5 at 3pm',
    'me to pay on the 5th of May at 3pm',
    'me at 3pm on 2027-01-05 to pay',
    'me to stand up every Monday',
    'me to stand up every day at 9am',
    'mich an die Post am 5.1. um 9',
  ])
    assert.equal(parseReminder(text, WEDNESDAY), undefined, text);
});
