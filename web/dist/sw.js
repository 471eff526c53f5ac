// Opens the page without a network, and brings back to it whoever clicks on a notification. The build puts in the version and the files.
const CACHE = 'hansard-' + "7c26df17db0e";
const FILES = ["/","/icon.svg","/assets/common-0-VD6taj.js","/assets/common-D4GOZz9X.js","/assets/files-Cf-QnDAK.js","/assets/files-lR9XjK21.css","/assets/index-BHCQaTxq.js","/assets/opening-DP0V4QhI.css","/assets/worker-DoSp6kp-.js"];
/** By language. Pages of earlier releases name none, and get all. */
const WORDS = {"de":["/assets/files-de-BvD6KFcp.js","/assets/words-de-By6_stT_.js"],"en":["/assets/files-en-hF7PHX63.js","/assets/words-en-B7Ief_R4.js"]};
const KEPT = [...FILES, ...(WORDS[location.search.slice(1)] ?? Object.values(WORDS).flat())];
/** A network that is slower than this counts as none. */
const PATIENCE_MS = 4000;
const ANY = { ignoreVary: true };

addEventListener('install', event => event.waitUntil(caches.open(CACHE).then(cache => cache.addAll(KEPT))));

addEventListener('activate', event => {
  const drop = async () => {
    const names = await caches.keys();
    await Promise.all(names.filter(name => name !== CACHE).map(name => caches.delete(name)));
  };
  event.waitUntil(drop());
});

addEventListener('fetch', event => {
  const { method, mode, url } = event.request;
  const { origin, pathname } = new URL(url);
  if (method !== 'GET' || origin !== location.origin || pathname.startsWith('/v1/') || pathname.startsWith('/scim/'))
    return;
  event.respondWith(mode === 'navigate' ? page(event.request) : file(event.request));
});

/** The newest page, or the one that is kept. */
async function page(request) {
  try {
    return await fetch(request, { signal: AbortSignal.timeout(PATIENCE_MS) });
  } catch {
    return (await caches.match('/', ANY)) ?? Response.error();
  }
}

/** Built files never change under their names. */
async function file(request) {
  const kept = await caches.match(request, ANY);
  if (kept) return kept;
  const answer = await fetch(request);
  if (answer.ok && new URL(request.url).pathname.startsWith('/assets/')) {
    const copy = answer.clone();
    caches.open(CACHE).then(cache => cache.put(request, copy));
  }
  return answer;
}

addEventListener('notificationclick', event => {
  event.notification.close();
  event.waitUntil(show(event.notification.data));
});

async function show(path) {
  const [open] = await clients.matchAll({ type: 'window', includeUncontrolled: true });
  if (!open) return clients.openWindow(path);
  open.postMessage({ go: path });
  return open.focus();
}
