// Makes a long press act like a right click. Android fires `contextmenu` for it, but iOS does not, so it is emulated.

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
  // Suppress the click that follows a long press. Check the duration, since a busy page may misjudge a short tap.
  const swallow = (event: MouseEvent): void => {
    if (isAnswered && event.timeStamp - began >= LONG_MS) {
      event.stopPropagation();
      event.preventDefault();
    }
    isAnswered = false;
  };
  addEventListener('click', swallow, { capture: true });
}
