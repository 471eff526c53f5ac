// Opens pages for test users. Each page has its own browser context, and is signed in at one office's router.
import assert from 'node:assert/strict';
import { setTimeout as wait } from 'node:timers/promises';
import { type Browser, type BrowserContextOptions, chromium, type Locator, type Page } from 'playwright-core';
import type { Cluster } from './cluster.ts';

const QUIET = ['--disable-background-networking', '--disable-component-update', '--disable-sync', '--disable-quic'];
/** Generous, because the machine may be overloaded. */
const PATIENCE_MS = 30_000;
const AGAIN_MS = 100;

export const PHONE = { viewport: { width: 390, height: 780 }, isMobile: true, hasTouch: true };

export interface Seat extends BrowserContextOptions {
  router?: 0 | 1 | 2;
  path?: string;
  /** Runs before the page loads. */
  prepare?: (page: Page) => Promise<unknown>;
}

export class People {
  /** The errors of all pages. A separate test checks that there are none. */
  readonly faults: string[] = [];

  private constructor(
    readonly browser: Browser,
    private readonly cluster: Cluster,
  ) {}

  static async start(cluster: Cluster): Promise<People> {
    const executablePath = process.env.CHROMIUM ?? '/usr/bin/chromium';
    return new People(await chromium.launch({ executablePath, args: ['--no-sandbox', ...QUIET] }), cluster);
  }

  /** Opens a page once the whole cluster has applied the test's setup, and waits until all its features are enabled. */
  async sit(person: string, seat: Seat = {}): Promise<Page> {
    await this.cluster.waitApplied();
    const page = await this.open(person, seat);
    if (person) await featuresEnabled(page);
    return page;
  }

  /** Opens a page without waiting. Use it during a partition, or if the page does not get as far as the sidebar. */
  async open(person: string, { router = 0, path = '/', prepare, ...options }: Seat = {}): Promise<Page> {
    const context = await this.browser.newContext({
      baseURL: this.cluster.address(router),
      viewport: { width: 1280, height: 800 },
      locale: 'en-GB',
      timezoneId: 'Europe/Berlin',
      reducedMotion: 'reduce',
      ...options,
    });
    const page = await context.newPage();
    page.setDefaultTimeout(PATIENCE_MS);
    page.on('pageerror', error => this.faults.push(`${person}: ${error.stack}`));
    page.on('console', message => {
      const isNetwork = message.text().includes('Failed to load resource') || message.text().includes('WebSocket');
      if (message.type() === 'error' && !isNetwork) this.faults.push(`${person}: ${message.text()}`);
    });
    if (person) {
      const token = this.cluster.token(person);
      await page.addInitScript(token => sessionStorage.setItem('hansard.token', token), token);
    }
    if (process.env.LATE_FRAMES) await lateFrames(page);
    await prepare?.(page);
    await page.goto(path);
    return page;
  }
}

export const field = (page: Page): Locator => page.getByRole('textbox', { name: /^Message ./ });

export async function write(page: Page, text: string): Promise<void> {
  await field(page).fill(text);
  await field(page).press('Enter');
}

/** Waits until the page shows a committed message with this text. */
export async function hears(page: Page, text: string): Promise<void> {
  await page.locator('.message[data-seq]', { hasText: text }).last().waitFor();
}

/** Waits until a freshly loaded page knows the cluster's feature level. These links appear with levels 2 and 3. */
export async function featuresEnabled(page: Page): Promise<void> {
  for (const link of ['/mentions', '/threads'])
    await page.locator(`.room-link[href="${link}"]`).waitFor({ state: 'attached' });
}

/**
 * Waits until the whole row is visible. The row is looked up again in each frame, because the list is replaced whenever
 * its history is reloaded.
 */
export async function sees(row: Locator): Promise<void> {
  const isInSight = async (element: Element): Promise<boolean> => {
    await new Promise(requestAnimationFrame);
    const [box, edge] = [element.getBoundingClientRect(), element.closest('.scroller')?.getBoundingClientRect()];
    return edge !== undefined && box.height > 0 && box.top >= edge.top - 1 && box.bottom <= edge.bottom + 1;
  };
  const until = Date.now() + PATIENCE_MS;
  while (!(await row.evaluate(isInSight))) assert.ok(Date.now() < until, `${row} did not become visible`);
}

/** Throttles the page's CPU, to simulate an old phone or a busy machine. */
export async function slowDown(page: Page): Promise<void> {
  const devtools = await page.context().newCDPSession(page);
  await devtools.send('Emulation.setCPUThrottlingRate', { rate: 4 });
}

/**
 * Delays animation frames, as on a busy screen. Responses then arrive before the effects of the component that
 * requested them have run. LATE_FRAMES=1 enables this in all tests.
 */
export async function lateFrames(page: Page): Promise<void> {
  await page.addInitScript(() => {
    const LATE_MS = 80;
    /** Preact runs effects after this timeout if no frame arrives. */
    const WITHOUT_FRAME_MS = 35;
    const [later, cancel] = [setTimeout, clearTimeout];
    const frame = requestAnimationFrame;
    Object.assign(window, {
      requestAnimationFrame: (draw: FrameRequestCallback) => later(() => frame(draw), LATE_MS),
      cancelAnimationFrame: (id: number) => cancel(id),
      setTimeout: (run: () => void, ms?: number, ...given: []) =>
        later(run, ms === WITHOUT_FRAME_MS ? 2 * LATE_MS : ms, ...given),
    });
  });
}

/** Returns the newest messages of each room from the browser's storage, as JSON. */
export const keptMessages = (page: Page): Promise<string> => kept(page, 'history');

/** Waits until an IndexedDB object store contains the text. */
export async function untilKept(page: Page, part: string, text: string): Promise<void> {
  const until = Date.now() + PATIENCE_MS;
  while (!(await kept(page, part)).includes(text)) {
    assert.ok(Date.now() < until, `"${text}" was not stored in ${part}`);
    await wait(AGAIN_MS);
  }
}

/** Returns the contents of an IndexedDB object store as JSON. */
export function kept(page: Page, part: string): Promise<string> {
  return page.evaluate(
    part =>
      new Promise<string>((resolve, reject) => {
        const opening = indexedDB.open('hansard');
        opening.onerror = () => reject(opening.error);
        opening.onsuccess = () => {
          const reading = opening.result.transaction(part).objectStore(part).getAll();
          reading.onsuccess = () => {
            opening.result.close();
            resolve(JSON.stringify(reading.result));
          };
        };
      }),
    part,
  );
}

/** Scrolls up through the room, and returns the texts of all messages that start with `prefix`, oldest first. */
export function textsOf(page: Page, start: string): Promise<string[]> {
  return page.evaluate(async start => {
    const scroller = document.querySelector('.scroller') as HTMLElement;
    const found = new Map<number, string>();
    const drawn = (): Promise<unknown> => new Promise(resolve => requestAnimationFrame(() => setTimeout(resolve)));
    for (let still = 0; still < 3; ) {
      const before = found.size;
      for (const row of document.querySelectorAll<HTMLElement>('.message[data-seq]')) {
        const text = row.querySelector('.text')?.textContent ?? '';
        if (text.startsWith(start)) found.set(Number(row.dataset.seq), text);
      }
      still = found.size === before ? still + 1 : 0;
      scroller.scrollTop -= scroller.clientHeight / 2;
      await drawn();
    }
    return [...found].sort(([a], [b]) => a - b).map(([, text]) => text);
  }, start);
}
