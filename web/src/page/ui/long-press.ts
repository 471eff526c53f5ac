// A finger that stays asks what a right click asks. Android tells a page so by `contextmenu`; an iPhone does not, so the page tells itself.

const LONG_MS = 500;

export function followLongPresses(): void {
  let pressing: ReturnType<typeof setTimeout> | undefined;
  let began = 0;
  let isAnswered = false;
  addEventListener('pointerdown', ({ pointerType, target, timeStamp }) => {
    clearTimeout(pressing);
    [began, isAnswered] = [timeStamp, false];
    if (pointerType !== 'touch') return;
    pressing = setTimeout(() => {
      isAnswered = target?.dispatchEvent(new Event('contextmenu', { bubbles: true, cancelable: true })) === false;
    }, LONG_MS);
  });
  for (const end of ['pointerup', 'pointercancel']) addEventListener(end, () => clearTimeout(pressing));
  // To lift the finger then presses nothing. A busy page may have taken a short tap for a long one.
  const swallow = (event: MouseEvent): void => {
    if (isAnswered && event.timeStamp - began >= LONG_MS) {
      event.stopPropagation();
      event.preventDefault();
    }
    isAnswered = false;
  };
  addEventListener('click', swallow, { capture: true });
}
