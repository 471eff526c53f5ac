// Measures responsiveness by the CPU time of the page's tasks, which does not depend on the machine's load.
import assert from 'node:assert/strict';
import type { Page } from 'playwright-core';

interface TraceEvent {
  pid: number;
  tid: number;
  tdur?: number;
  args: { name?: string; data?: { frames?: { processId: number }[] } };
}

/** Returns the duration of the longest main-thread task during `action`, in milliseconds. */
export async function longestTask(page: Page, action: () => Promise<unknown>): Promise<number> {
  const browser = page.context().browser();
  await browser?.startTracing(page, { categories: ['toplevel', 'disabled-by-default-devtools.timeline'] });
  await action();
  const { traceEvents } = JSON.parse(String(await browser?.stopTracing())) as { traceEvents: TraceEvent[] };
  // Finds this page's process, because other tests have pages in the same browser.
  const pagePid = traceEvents.flatMap(({ args }) => args?.data?.frames ?? [])[0]?.processId;
  const main = traceEvents.find(({ pid, args }) => pid === pagePid && args?.name === 'CrRendererMain');
  const tasks = traceEvents.filter(({ pid, tid, tdur }) => tdur && pid === pagePid && tid === main?.tid);
  assert.ok(tasks.length > 0, 'the trace contains the page’s tasks');
  return tasks.reduce((longest, { tdur = 0 }) => Math.max(longest, tdur / 1000), 0);
}
