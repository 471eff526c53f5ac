// Opens the page without a network, and brings back to it whoever clicks on a notification. The build puts in the version and the files.
const CACHE = 'hansard-' + "f3f84962e6ad";
const FILES = ["/","/icon.svg","/assets/common-CUn9WUTz.js","/assets/common-YFJuT7DB.js","/assets/files-DVBRaIK3.css","/assets/files-Puo-5PnG.js","/assets/index-Bpb8LB7-.js","/assets/opening-jZsS9Fog.css","/assets/worker-DoIgqLMy.js"];
/** By language. Pages of earlier releases name none, and get all. */
const WORDS = {"de":["/assets/files-de-C2RkW6E1.js","/assets/words-de-6ioUnTyF.js"],"en":["/assets/files-en-CGTTsy-_.js","/assets/words-en-BAeDwno4.js"]};
const KEPT = [...FILES, ...(WORDS[location.search.slice(1)] ?? Object.values(WORDS).flat())];
/** A network that is slower than this counts as none. */
const PATIENCE_MS = 4000;
const ANY = { ignoreVary: true };

addEventListener('install', event => event.waitUntil(caches.open(CACHE).then(cache => cache.addAll(KEPT))));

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
(()=>{addEventListener(`push`,e=>e.waitUntil(navigator.locks.request(`notify`,()=>t(e.data?.text()))));let e=({title:e=`Hansard`,...t})=>registration.showNotification(e,{tag:`push`,data:`/`,renotify:!0,icon:`/icon-192.png`,badge:`/badge.png`,...t});async function t(t){let a=await caches.open(`push`),o=async e=>(await a.match(`/${e}`))?.json(),{words:s={},since:c=0}=await o(`setup`)??{},l;if(t===`test`)return e({body:s.test,data:`/settings`});try{let e=await n(),a=async(e,t,n)=>n>c&&t>(await o(e)??0),u=[i(e,a,s),t===`reminder`?[]:r(e,a,s)];l=(await Promise.all(u)).flat().filter(Boolean)}catch{return e({body:s[t],data:t===`reminder`?`/saved`:`/`})}for(let{key:t,mark:n,...r}of l)await a.put(`/${t}`,Response.json(n)),await e(r);if(!l.length&&(await registration.pushManager.getSubscription())?.endpoint.includes(`.push.apple.com/`)){await e({body:s[t],silent:!0,renotify:!1});for(let e of await registration.getNotifications({tag:`push`}))e.close()}}async function n(){let e=AbortSignal.timeout(8e3),t=async(t,n)=>{let r=await fetch(`/v1/${t}`,{method:`POST`,signal:e,...n});if(!r.ok)throw Error(`${t}: ${r.status}`);return r},n=await t(`session/token`),r={authorization:`Bearer ${(await n.json()).token}`};return{now:(Date.parse(n.headers.get(`date`))||Date.now())+2e3,call:async(e,n)=>(await t(`call/${e}`,{headers:r,body:JSON.stringify(n)})).json()}}async function r({call:e},t,n){let{notifications:r=[]}=await e(`AccountService/ListNotifications`,{pageSize:5});return Promise.all(r.reverse().map(async({room:r,event:i,time:o})=>{let s=Number(i.seq);if(!await t(r,s,Date.parse(o)))return;let[{room:c},{people:[l={}]=[]}]=await Promise.all([e(`RoomService/GetRoom`,{room:r}),e(`PersonService/GetPeople`,{ids:[i.sender]})]),u=[l.name||l.userName||l.subject,c.name],d=i.call?n.call:a(i.text)||(i.files??[]).map(({name:e})=>e).join(`, `);return{key:r,mark:s,title:u.filter(Boolean).join(` · `).replace(/[\u202a-\u202e\u2066-\u2069]/g,``),body:d.slice(0,160),tag:r,data:`/rooms/${r}/${i.seq}`,requireInteraction:i.call}}))}async function i({call:e,now:t},n,r){let{messages:i=[]}=await e(`MessageService/ListSaved`,{pageSize:1e3}),[{room:o,seq:s,event:c,mark:l}={}]=i.map(e=>({...e,mark:Date.parse(e.remindAt)})).filter(({mark:e})=>e<=t).sort((e,t)=>t.mark-e.mark);if(!await n(`reminder`,l,l))return[];let u=a(c?.text).slice(0,160);return[{key:`reminder`,mark:l,title:r.reminder,body:u,tag:`${o}/${s} ${l}`,data:`/saved`}]}let a=(e=``)=>e.slice(0,1600).replace(/\[([^\]]+)\]\(\S+\)/g,`$1`).replace(/^```.*|^> |\*\*|~~|`/gm,``).trim()})();