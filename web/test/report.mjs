// Reports test results: as text, or with TEST_EVENTS as the JSON events that scripts/suites.py reads.
const SIGNS = { ok: '✔', failed: '✖', ignored: 'skipped:' };
const totals = { ok: 0, failed: 0, ignored: 0 };

function print(event, text) {
  if (process.env.TEST_EVENTS) console.log(JSON.stringify(event));
  else if (text) console.log(text);
}

export const begin = () => print({ type: 'suite', event: 'started' });

/** @param {string} name */
export const started = name => print({ type: 'test', event: 'started', name });

/**
 * Reports that a group or a filtered test has ended. Neither has a result.
 * @param {string} name
 */
export const ended = name => print({ type: 'test', event: 'ended', name });

/**
 * @param {string} name
 * @param {'ok' | 'failed' | 'ignored'} outcome
 * @param {string} detail The error, or the reason for a skip.
 */
export function finished(name, outcome, detail, milliseconds = 0) {
  totals[outcome]++;
  const event = { type: 'test', event: outcome, name, stdout: detail, exec_time: milliseconds / 1000 };
  print(event, `${SIGNS[outcome]} ${name}\n${detail}`.trimEnd());
}

/** Prints the totals and sets the exit code. A run without any test fails. */
export function end() {
  const passed = totals.failed === 0 && totals.ok + totals.ignored > 0;
  const text = `\n${totals.ok} passed, ${totals.failed} failed, ${totals.ignored} skipped`;
  print({ type: 'suite', event: passed ? 'ok' : 'failed' }, text);
  process.exitCode = passed ? 0 : 1;
}
