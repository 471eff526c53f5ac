// Serves the page offline, and opens it when a notification is clicked. The build fills in the version and the files.
const CACHE = 'hansard-' + 'VERSION';
const FILES = ['FILES'];
/** The translation chunks by language. Pages of earlier releases pass no language, and get all of them. */
const WORDS = ['WORDS'];
const PRECACHED = [...FILES, ...(WORDS[location.search.slice(1)] ?? Object.values(WORDS).flat())];
/** If a page takes longer than this to load from the network, the cached page is served instead. */
const TIMEOUT_MS = 4000;
const ANY = { ignoreVary: true };

addEventListener('install', event => event.waitUntil(caches.open(CACHE).then(cache => cache.addAll(PRECACHED))));

addEventListener('activate', event => {
  const drop = async () => {
    const names = await caches.keys();
    await Promise.all(names.filter(name => name !== CACHE && name !== 'push').map(name => caches.delete(name)));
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

/** Returns the page from the network, or from the cache as a fallback. */
async function page(request) {
  try {
    return await fetch(request, { signal: AbortSignal.timeout(TIMEOUT_MS) });
  } catch {
    return (await caches.match('/', ANY)) ?? Response.error();
  }
}

/** Serves from the cache first, because a built file's content never changes under the same name. */
async function file(request) {
  const cached = await caches.match(request, ANY);
  if (cached) return cached;
  const response = await fetch(request);
  if (response.ok && new URL(request.url).pathname.startsWith('/assets/')) {
    const copy = response.clone();
    caches.open(CACHE).then(cache => cache.put(request, copy));
  }
  return response;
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
