// During a rolling upgrade, the page may come from one router and request its assets from a router with another
// release. If a required asset is missing, reload the page with exponential backoff.
{
  const KEY = 'hansard.again';
  const isOpen = () => document.querySelector('.app, .sign-in') !== null;
  const observer = new PerformanceObserver(list => {
    const isMissing = list
      .getEntries()
      .some(({ name, responseStatus }) => responseStatus === 404 && name.includes('/assets/') && (!isOpen() || name.endsWith('.css')));
    if (!isMissing) return;
    observer.disconnect();
    const tries = Number(sessionStorage.getItem(KEY) ?? 0);
    sessionStorage.setItem(KEY, String(tries + 1));
    setTimeout(() => location.reload(), Math.min(30_000, 500 * 2 ** tries));
  });
  observer.observe({ type: 'resource', buffered: true });
}
