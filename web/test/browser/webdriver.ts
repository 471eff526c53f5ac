// Drives Debian's WebKit, Safari's engine, through W3C WebDriver. It has no headless mode, so it runs in Xvfb.
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdtempSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Readable } from 'node:stream';
import { setTimeout as wait } from 'node:timers/promises';

const DRIVER = '/usr/bin/WebKitWebDriver';
const DISPLAY = '/usr/bin/Xvfb';
/** The JSON key of element references in the WebDriver protocol. */
const ELEMENT = 'element-6066-11e4-a52e-4f735466cecf';

/** Generous, because the machine may be overloaded. */
const TIMEOUT_MS = 120_000;
const MAX_ATTEMPTS = 5;
const RETRYABLE_CLICK_ERROR = /stale element|click intercepted|not interactable/;

type Element = { [ELEMENT]: string };

export const missingProgram = [DRIVER, DISPLAY].find(program => !existsSync(program));

export class WebKit {
  private constructor(
    private readonly session: string,
    private readonly stop: () => Promise<void>,
  ) {}

  static async open(address: string): Promise<WebKit> {
    const home = mkdtempSync(join(tmpdir(), 'hansard-webkit-'));
    const children: ChildProcess[] = [];
    const stop = async (): Promise<void> => {
      for (const child of children.reverse()) {
        if (child.exitCode !== null || child.signalCode !== null) continue;
        child.kill();
        await once(child, 'exit');
      }
    };
    try {
      const display = spawn(DISPLAY, ['-displayfd', '3', '-screen', '0', '1280x800x24', '-nolisten', 'tcp'], {
        stdio: ['ignore', 'ignore', 'ignore', 'pipe'],
      });
      children.push(display);
      const [number] = (await once(display.stdio[3] as Readable, 'data')) as [Buffer];
      const env = {
        PATH: process.env.PATH,
        HOME: home,
        DISPLAY: `:${String(number).trim()}`,
        LANG: 'C.UTF-8',
        NO_AT_BRIDGE: '1',
      };
      const driver = await startDriver(env, children);
      const capabilities = { alwaysMatch: { timeouts: { script: TIMEOUT_MS, pageLoad: TIMEOUT_MS } } };
      const { sessionId } = await post<{ sessionId: string }>(`${driver}/session`, { capabilities });
      const browser = new WebKit(`${driver}/session/${sessionId}`, stop);
      await post(`${browser.session}/url`, { url: address });
      return browser;
    } catch (error) {
      await stop();
      throw error;
    }
  }

  /** Waits for an element that matches `selector` and contains `text`, and returns the last match. */
  async waitFor(selector: string, text = ''): Promise<Element> {
    const script = `const [selector, text] = arguments;
      return new Promise(resolve => {
        const check = () => {
          const found = [...document.querySelectorAll(selector)].findLast(node => node.textContent.includes(text));
          if (!found) return;
          changes.disconnect();
          document.removeEventListener('focusin', check);
          resolve(found);
        };
        const changes = new MutationObserver(check);
        changes.observe(document, { childList: true, subtree: true, characterData: true, attributes: true });
        // A focus change does not mutate the document.
        document.addEventListener('focusin', check);
        check();
      });`;
    return post<Element>(`${this.session}/execute/sync`, { script, args: [selector, text] });
  }

  /** Clicks an element, and retries if it is rendered again between the lookup and the click. */
  async click(selector: string, text?: string): Promise<void> {
    for (;;) {
      const { [ELEMENT]: element } = await this.waitFor(selector, text);
      try {
        return await post(`${this.session}/element/${element}/click`, {});
      } catch (error) {
        if (!RETRYABLE_CLICK_ERROR.test(String(error))) throw error;
      }
    }
  }

  /**
   * Clicks a link in a list that other tests change. The driver clicks the link's earlier position, which another link
   * may have taken, so this retries.
   */
  async follow(path: string): Promise<void> {
    const getPath = { script: 'return location.pathname', args: [] };
    for (let attempt = 0; attempt < 10; attempt++) {
      await this.click(`a[href="${path}"]`);
      if ((await post(`${this.session}/execute/sync`, getPath)) === path) return;
    }
    throw new Error(`the link to ${path} leads elsewhere`);
  }

  /** Selects a file in a file input. */
  async selectFile(selector: string, path: string): Promise<void> {
    await post(`${this.session}/element/${(await this.waitFor(selector))[ELEMENT]}/value`, { text: path });
  }

  /**
   * Dispatches the events of a tap, in which the pointer leaves before the click. The driver itself reports every touch
   * as a mouse event.
   */
  async tap(selector: string, text?: string): Promise<void> {
    const script = `const [element] = arguments;
      const fire = (to, type, bubbles) => to.dispatchEvent(new PointerEvent(type, { pointerType: 'touch', bubbles }));
      for (const type of ['pointerover', 'pointerdown', 'pointerup', 'pointerout']) fire(element, type, true);
      for (let at = element; at; at = at.parentElement) fire(at, 'pointerleave', false);
      element.click();`;
    await post(`${this.session}/execute/sync`, { script, args: [await this.waitFor(selector, text)] });
  }

  /** Types characters and WebDriver key codes, while holding down the keys in `held`. */
  async type(text: string, held = ''): Promise<void> {
    const down = [...held].map(value => ({ type: 'keyDown', value }));
    const up = [...held].map(value => ({ type: 'keyUp', value }));
    const keys = [...text].flatMap(value => [
      { type: 'keyDown', value },
      { type: 'keyUp', value },
    ]);
    await post(`${this.session}/actions`, {
      actions: [{ type: 'key', id: 'keys', actions: [...down, ...keys, ...up] }],
    });
  }

  async close(): Promise<void> {
    await fetch(this.session, { method: 'DELETE' }).catch(() => undefined);
    await this.stop();
  }
}

async function post<Result>(address: string, body: object): Promise<Result> {
  const response = await fetch(address, { method: 'POST', body: JSON.stringify(body) });
  const { value } = (await response.json()) as { value: Result & { error?: string; message?: string } };
  if (!response.ok) throw new Error(`${new URL(address).pathname}: ${value.error}: ${value.message}`);
  return value;
}

/**
 * Starts the driver on a free port. The driver does not accept port 0, so this retries if another process takes the
 * port first.
 */
async function startDriver(env: NodeJS.ProcessEnv, children: ChildProcess[]): Promise<string> {
  for (let attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
    const port = await freePort();
    const driver = spawn(DRIVER, ['--host=127.0.0.1', `--port=${port}`], { stdio: 'ignore', env });
    children.push(driver);
    const address = `http://127.0.0.1:${port}`;
    while (driver.exitCode === null) {
      if ((await fetch(`${address}/status`).catch(() => undefined))?.ok) return address;
      await wait(50);
    }
  }
  throw new Error(`${DRIVER} does not start`);
}

async function freePort(): Promise<number> {
  const server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address() as { port: number };
  server.close();
  await once(server, 'close');
  return port;
}
