const CACHE = 'hansard-' + "3c504a7434c0";
const FILES = ["/","/icon.svg","/assets/common-ZG43x4jX.js","/assets/common-cG39AHV4.js","/assets/files-CuUnfOOU.js","/assets/index-DUuvNiC5.js","/assets/opening-C8MMsr-i.css","/assets/worker-B5Wt0Kr9.js"];
const WORDS = {"de":["/assets/files-de-BKbgO6UJ.js","/assets/words-de-BcB9avXO.js"],"en":["/assets/files-en-CBOn5yUv.js","/assets/words-en-D4LP1gcc.js"]};
const PRECACHED = [...FILES, ...(WORDS[location.search.slice(1)] ?? Object.values(WORDS).flat())];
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

async function page(request) {
try {
return await fetch(request, { signal: AbortSignal.timeout(TIMEOUT_MS) });
} catch {
return (await caches.match('/', ANY)) ?? Response.error();
}
}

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
(function(){var e=/\/((Send|Edit|Redact)Message|RemoveMember|AskAcknowledgement)$/;function t(t,n){if(n?.provisional&&e.test(t.method))return{...t,seq:Number(n.seq),keptSince:Date.now()}}var{registration:n}=globalThis,r=({title:e=`Hansard`,...t})=>n.showNotification(e,{tag:`push`,data:`/`,renotify:!0,icon:`/icon-192.png`,badge:`/badge.png`,...t}),i=async e=>(await caches.match(`/${e}`,{cacheName:`push`}))?.json(),a=async()=>await i(`setup`)??{},o=8e3;async function s(){let e=AbortSignal.timeout(o),t=async(t,n)=>{let r=await fetch(`/v1/${t}`,{method:`POST`,signal:e,...n});if(!r.ok)throw Error(`${t}: ${r.status}`);return r},n=await t(`session/token`),r={authorization:`Bearer ${(await n.json()).token}`};return{now:(Date.parse(n.headers.get(`date`)??``)||Date.now())+2e3,call:async(e,n)=>(await t(`call/${e}`,{headers:r,body:JSON.stringify(n)})).json()}}var c=`unsent`,l=e=>new Promise((t,n)=>{e.onsuccess=()=>t(e.result),e.onerror=()=>n(e.error)});async function u(){if((await clients.matchAll()).some(e=>e.visibilityState===`visible`&&!e.url.endsWith(`.txt`)))throw Error(`a page is open`);let e=indexedDB.open(`hansard`);e.onupgradeneeded=()=>e.transaction?.abort();let t=await l(e),i=()=>t.transaction(`unsent`,`readwrite`).objectStore(`unsent`),o=(await l(i().getAll())).filter(({refused:e,keptSince:t})=>!e&&!t),[s]=o.length?await d(o,i).catch(()=>o.map(({room:e})=>e)):[];if(t.close(),s){let{words:e}=await a();throw e&&await r({tag:c,body:e.unsent,data:`/rooms/${s}`,renotify:!1}),Error(`message not sent`)}for(let e of await n.getNotifications({tag:c}))e.close()}async function d(e,n){let{call:r}=await s(),{people:i}=await r(`PersonService/GetPeople`,{}),a=new Set;for(let o of e){let{id:e,person:s,room:c,method:u,body:d,order:f=0}=o;if(s!==i?.[0]?.id||a.has(c))continue;let p=!d.acknowledgeBy&&!d.cancels&&await r(u,{...d,requestId:e,room:c}).catch(()=>void 0);if(!p){a.add(c);continue}let m=t(o,p.commit),h=await l(n().openCursor(f));h&&await l(m?h.update(m):h.delete())}return a}var f=5,p=160;async function m(e=`messages`){let t=await caches.open(`push`),{words:o={},since:c=0}=await a(),l;if(e===`test`)return r({body:o.test,data:`/settings`});try{let t=await s();await h(t,o);let n=async(e,t,n)=>n>c&&t>(await i(e)??0),r=[_(t,n,o),e===`reminder`?[]:g(t,n,o)];l=(await Promise.all(r)).flat().filter(e=>e!==void 0)}catch{return r({body:o[e],data:e===`reminder`?`/saved`:`/`})}for(let{key:e,mark:n,...i}of l)await t.put(`/${e}`,Response.json(n)),await r(i);if(!l.length&&(await n.pushManager.getSubscription())?.endpoint.includes(`.push.apple.com/`)){await r({body:o[e],silent:!0,renotify:!1});for(let e of await n.getNotifications({tag:`push`}))e.close()}}async function h({call:e},t){await Promise.allSettled((await n.getNotifications()).map(async({data:n,tag:i,title:a,body:o})=>{let[,s,c]=/^\/rooms\/(\w+)\/(\d+)$/.exec(n)??[];if(!s||o===t.deleted)return;let{events:l}=await e(`MessageService/ListThread`,{room:s,rootSeq:c,pageSize:1});l?.[0]?.text||await r({title:a,tag:i,data:n,body:t.deleted,silent:!0,renotify:!1})}))}async function g({call:e},t,n){let{notifications:r=[]}=await e(`AccountService/ListNotifications`,{pageSize:f});return Promise.all(r.reverse().map(async({room:r=``,event:i={},time:a=``})=>{let o=Number(i.seq);if(!await t(r,o,Date.parse(a)))return;let[{room:s},{people:[c={}]=[]},{unread:l}]=await Promise.all([e(`RoomService/GetRoom`,{room:r}),e(`PersonService/GetPeople`,{ids:[i.sender]}),e(`MessageService/ListUnread`,{rooms:[r]})]),u=s?.peer||s?.groupTalk?Number(l?.[0]?.messages):0,d=c.name||c.userName||c.subject,f=[c.bot?`${d} (${n.bot??`Bot`})`:d,s?.name,u>1&&`${u} ${n.unread}`],m=i.call?n.call??``:v(i.text)||(i.files??[]).map(({name:e})=>e).join(`, `);return{key:r,mark:o,title:f.filter(Boolean).join(` · `).replace(/[\u202a-\u202e\u2066-\u2069]/g,``),body:m.slice(0,p),tag:r,data:`/rooms/${r}/${i.seq}`,requireInteraction:i.call}}))}async function _({call:e,now:t},n,r){let{messages:i=[]}=await e(`MessageService/ListSaved`,{pageSize:1e3}),[{room:a,seq:o,event:s,mark:c=0}={}]=i.map(e=>({...e,mark:Date.parse(e.remindAt??``)})).filter(({mark:e})=>e<=t).sort((e,t)=>t.mark-e.mark);if(!await n(`reminder`,c,c))return[];let l=v(s?.text).slice(0,p);return[{key:`reminder`,mark:c,title:r.reminder,body:l,tag:`${a}/${o} ${c}`,data:`/saved`}]}var v=(e=``)=>e.slice(0,1600).replace(/\[([^\]]+)\]\(\S+\)/g,`$1`).replace(/^```.*|^> |\*\*|~~|`/gm,``).trim(),y=2e3,b=e=>navigator.locks.request(`notify`,e);addEventListener(`push`,e=>e.waitUntil(Promise.allSettled([b(()=>m(e.data?.text())),b(u)]))),addEventListener(`sync`,e=>e.waitUntil(b(u))),addEventListener(`message`,e=>e.waitUntil(new Promise(e=>setTimeout(e,y)).then(()=>b(u))))})();