// Backoff and interruptible waiting.

const FIRST_DELAY_MS = 50;
const MAX_DELAY_MS = 3000;
/** JavaScript fires a longer timer immediately. */
export const MAX_TIMER_MS = 2 ** 31 - 1;

export type Timer = ReturnType<typeof setTimeout>;

/** The delay before the next attempt. The jitter keeps the clients of a failed router from returning together. */
export function backoffMs(failures: number, minimumMs = 0): number {
  const ceiling = Math.min(MAX_DELAY_MS, FIRST_DELAY_MS * 2 ** failures);
  return Math.min(MAX_TIMER_MS, minimumMs + ceiling * (0.5 + Math.random() / 2));
}

/** A pause for one task, which another task can end early. */
export class Pause {
  #wake: (() => void) | undefined;

  /** Resolves after `ms`, which may be infinite, or at the next `interrupt`. */
  wait(ms: number): Promise<void> {
    return new Promise(resolve => {
      const timer = Number.isFinite(ms) ? setTimeout(resolve, ms) : undefined;
      this.#wake = () => {
        clearTimeout(timer);
        resolve();
      };
    });
  }

  interrupt(): void {
    this.#wake?.();
  }
}
