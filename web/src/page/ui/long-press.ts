// Makes a long press act like a right click. Android fires `contextmenu` for it, but iOS does not, so it is emulated.

const LONG_MS = 500;

export function emulateLongPress(): void {
  let pressing: ReturnType<typeof setTimeout> | undefined;
  let startedAt = 0;
  let isHandled = false;
  addEventListener('pointerdown', ({ pointerType, target, timeStamp }) => {
    clearTimeout(pressing);
    [startedAt, isHandled] = [timeStamp, false];
    if (pointerType !== 'touch') return;
    pressing = setTimeout(() => {
      isHandled = target?.dispatchEvent(new Event('contextmenu', { bubbles: true, cancelable: true })) === false;
    }, LONG_MS);
  });
  for (const end of ['pointerup', 'pointercancel']) addEventListener(end, () => clearTimeout(pressing));
  // Suppress the click that follows a long press. Check the duration, since a busy page may misjudge a short tap.
  const swallow = (event: MouseEvent): void => {
    if (isHandled && event.timeStamp - startedAt >= LONG_MS) {
      event.stopPropagation();
      event.preventDefault();
    }
    isHandled = false;
  };
  addEventListener('click', swallow, { capture: true });
}
