// Opens pages for test users. Each page has its own browser context, and is signed in at one office's router.
import assert from 'node:assert/strict';
import { setTimeout as wait } from 'node:timers/promises';
import { type Browser, type BrowserContextOptions, chromium, type Locator, type Page } from 'playwright-core';
import type { Cluster } from './cluster.ts';

export const CHROMIUM = 'test/browser/chromium.sh';
const NO_BACKGROUND_NETWORK = [
  '--disable-background-networking',
  '--disable-component-update',
  '--disable-sync',
  '--disable-quic',
];
/** Generous, because the machine may be overloaded. */
const TIMEOUT_MS = 30_000;
const POLL_MS = 100;

export const PHONE = { viewport: { width: 390, height: 780 }, isMobile: true, hasTouch: true };

export interface PageOptions extends BrowserContextOptions {
  router?: 0 | 1 | 2;
  path?: string;
  /** Runs before the page loads. */
  prepare?: (page: Page) => Promise<unknown>;
}

export class People {
  /** The errors of all pages. A separate test checks that there are none. */
  readonly errors: string[] = [];

  private constructor(
    readonly browser: Browser,
    private readonly cluster: Cluster,
  ) {}

  static async start(cluster: Cluster): Promise<People> {
    return new People(await chromium.launch({ executablePath: CHROMIUM, args: NO_BACKGROUND_NETWORK }), cluster);
  }

  /** Opens a page once the whole cluster has applied the test's setup, and waits until all its features are enabled. */
  async openAs(person: string, options: PageOptions = {}): Promise<Page> {
    await this.cluster.waitApplied();
    const page = await this.openWithoutWaiting(person, options);
    if (person) await waitForFeatures(page);
    return page;
  }

  /** Opens a page without waiting. Use it during a partition, or if the page does not get as far as the sidebar. */
  async openWithoutWaiting(
    person: string,
    { router = 0, path = '/', prepare, ...options }: PageOptions = {},
  ): Promise<Page> {
    const context = await this.browser.newContext({
      baseURL: this.cluster.pageUrl(router),
      viewport: { width: 1280, height: 800 },
      locale: 'en-GB',
      timezoneId: 'Europe/Berlin',
      reducedMotion: 'reduce',
      ...options,
    });
    const page = await context.newPage();
    page.setDefaultTimeout(TIMEOUT_MS);
    page.on('pageerror', error => this.errors.push(`${person}: ${error.stack}`));
    page.on('console', message => {
      const isNetwork = message.text().includes('Failed to load resource') || message.text().includes('WebSocket');
      if (message.type() === 'error' && !isNetwork) this.errors.push(`${person}: ${message.text()}`);
    });
    if (person) {
      const token = this.cluster.token(person);
      await page.addInitScript(token => sessionStorage.setItem('hansard.token', token), token);
    }
    if (process.env.LATE_FRAMES) await delayFrames(page);
    await prepare?.(page);
    await page.goto(path);
    return page;
  }
}

export const composer = (page: Page): Locator => page.getByRole('textbox', { name: /^Message ./ });

export async function sendMessage(page: Page, text: string): Promise<void> {
  await composer(page).fill(text);
  await composer(page).press('Enter');
}

/** Waits until the page shows a committed message with this text. */
export async function waitForMessage(page: Page, text: string): Promise<void> {
  await page.locator('.message[data-seq]', { hasText: text }).last().waitFor();
}

/** Waits until a freshly loaded page knows the cluster's feature level. These links appear with levels 2 and 3. */
export async function waitForFeatures(page: Page): Promise<void> {
  for (const link of ['/mentions', '/threads'])
    await page.locator(`.room-link[href="${link}"]`).waitFor({ state: 'attached' });
}

/**
 * Waits until the whole row is visible. The row is looked up again in each frame, because the list is replaced whenever
 * its history is reloaded.
 */
export async function waitUntilInView(row: Locator): Promise<void> {
  const isInView = async (element: Element): Promise<boolean> => {
    await new Promise(requestAnimationFrame);
    const [box, viewport] = [element.getBoundingClientRect(), element.closest('.scroller')?.getBoundingClientRect()];
    return viewport !== undefined && box.height > 0 && box.top >= viewport.top - 1 && box.bottom <= viewport.bottom + 1;
  };
  const deadline = Date.now() + TIMEOUT_MS;
  while (!(await row.evaluate(isInView))) assert.ok(Date.now() < deadline, `${row} did not become visible`);
}

/** Throttles the page's CPU, to simulate an old phone or a busy machine. */
export async function throttleCpu(page: Page): Promise<void> {
  const devtools = await page.context().newCDPSession(page);
  await devtools.send('Emulation.setCPUThrottlingRate', { rate: 4 });
}

/**
 * Delays animation frames, as on a busy screen. Responses then arrive before the effects of the component that
 * requested them have run. LATE_FRAMES=1 enables this in all tests.
 */
export async function delayFrames(page: Page): Promise<void> {
  await page.addInitScript(() => {
    const DELAY_MS = 80;
    /** Preact runs effects after this timeout if no frame arrives. */
    const EFFECT_TIMEOUT_MS = 35;
    const [schedule, cancel] = [setTimeout, clearTimeout];
    const frame = requestAnimationFrame;
    Object.assign(window, {
      requestAnimationFrame: (draw: FrameRequestCallback) => schedule(() => frame(draw), DELAY_MS),
      cancelAnimationFrame: (id: number) => cancel(id),
      setTimeout: (run: () => void, ms?: number, ...args: []) =>
        schedule(run, ms === EFFECT_TIMEOUT_MS ? 2 * DELAY_MS : ms, ...args),
    });
  });
}

/** Returns the newest messages of each room from the browser's storage, as JSON. */
export const storedMessages = (page: Page): Promise<string> => readStore(page, 'history');

/** Waits until an IndexedDB object store contains the text. */
export async function waitUntilStored(page: Page, storeName: string, text: string): Promise<void> {
  const deadline = Date.now() + TIMEOUT_MS;
  while (!(await readStore(page, storeName)).includes(text)) {
    assert.ok(Date.now() < deadline, `"${text}" was not stored in ${storeName}`);
    await wait(POLL_MS);
  }
}

/** Returns the contents of an IndexedDB object store as JSON. */
export function readStore(page: Page, storeName: string): Promise<string> {
  return page.evaluate(
    storeName =>
      new Promise<string>((resolve, reject) => {
        const opening = indexedDB.open('hansard');
        opening.onerror = () => reject(opening.error);
        opening.onsuccess = () => {
          const reading = opening.result.transaction(storeName).objectStore(storeName).getAll();
          reading.onsuccess = () => {
            opening.result.close();
            resolve(JSON.stringify(reading.result));
          };
        };
      }),
    storeName,
  );
}

/** Scrolls up through the room, and returns the texts of all messages that start with `prefix`, oldest first. */
export function messageTexts(page: Page, prefix: string): Promise<string[]> {
  return page.evaluate(async prefix => {
    const scroller = document.querySelector('.scroller') as HTMLElement;
    const found = new Map<number, string>();
    const nextPaint = (): Promise<unknown> => new Promise(resolve => requestAnimationFrame(() => setTimeout(resolve)));
    for (let unchanged = 0; unchanged < 3;) {
      const before = found.size;
      for (const row of document.querySelectorAll<HTMLElement>('.message[data-seq]')) {
        const text = row.querySelector('.text')?.textContent ?? '';
        if (text.startsWith(prefix)) found.set(Number(row.dataset.seq), text);
      }
      unchanged = found.size === before ? unchanged + 1 : 0;
      scroller.scrollTop -= scroller.clientHeight / 2;
      await nextPaint();
    }
    return [...found].sort(([a], [b]) => a - b).map(([, text]) => text);
  }, prefix);
}
