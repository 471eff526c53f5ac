const CACHE = 'hansard-' + "1ba9b09c494f";
const FILES = ["/","/icon.svg","/assets/common-CB-n08V2.js","/assets/common-CQU-QvNa.js","/assets/files-BrdVzQuo.js","/assets/files-DVBRaIK3.css","/assets/index-EA4DSbk6.js","/assets/opening-C0hYjOWL.css","/assets/worker-BzZWHEzF.js"];
const WORDS = {"de":["/assets/files-de-C2RkW6E1.js","/assets/words-de-B1ZOvtDq.js"],"en":["/assets/files-en-CGTTsy-_.js","/assets/words-en-iOags7uJ.js"]};
const KEPT = [...FILES, ...(WORDS[location.search.slice(1)] ?? Object.values(WORDS).flat())];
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

async function page(request) {
try {
return await fetch(request, { signal: AbortSignal.timeout(PATIENCE_MS) });
} catch {
return (await caches.match('/', ANY)) ?? Response.error();
}
}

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
(function(){var{registration:e}=globalThis,t=({title:t=`Hansard`,...n})=>e.showNotification(t,{tag:`push`,data:`/`,renotify:!0,icon:`/icon-192.png`,badge:`/badge.png`,...n}),n=async e=>(await caches.match(`/${e}`,{cacheName:`push`}))?.json(),r=async()=>await n(`setup`)??{},i=8e3;async function a(){let e=AbortSignal.timeout(i),t=async(t,n)=>{let r=await fetch(`/v1/${t}`,{method:`POST`,signal:e,...n});if(!r.ok)throw Error(`${t}: ${r.status}`);return r},n=await t(`session/token`),r={authorization:`Bearer ${(await n.json()).token}`};return{now:(Date.parse(n.headers.get(`date`)??``)||Date.now())+2e3,call:async(e,n)=>(await t(`call/${e}`,{headers:r,body:JSON.stringify(n)})).json()}}var o=`unsent`,s=e=>new Promise((t,n)=>{e.onsuccess=()=>t(e.result),e.onerror=()=>n(e.error)});async function c(){if((await clients.matchAll()).some(e=>e.visibilityState===`visible`&&!e.url.endsWith(`.txt`)))throw Error(`a page is open`);let n=indexedDB.open(`hansard`);n.onupgradeneeded=()=>n.transaction?.abort();let i=await s(n),a=()=>i.transaction(`unsent`,`readwrite`).objectStore(`unsent`),c=(await s(a().getAll())).filter(({refused:e})=>!e),[u]=c.length?await l(c,a).catch(()=>c.map(({room:e})=>e)):[];if(i.close(),u){let{words:e}=await r();throw e&&await t({tag:o,body:e.unsent,data:`/rooms/${u}`,renotify:!1}),Error(`a message is not sent`)}for(let t of await e.getNotifications({tag:o}))t.close()}async function l(e,t){let{call:n}=await a(),{people:r}=await n(`PersonService/GetPeople`,{}),i=new Set;for(let{id:a,person:o,room:c,method:l,body:u,order:d=0}of e)o!==r?.[0]?.id||i.has(c)||(!u.acknowledgeBy&&!u.cancels&&await n(l,{...u,requestId:a,room:c}).catch(()=>!1)?await s(t().delete(d)):i.add(c));return i}var u=5,d=160;async function f(i=`messages`){let o=await caches.open(`push`),{words:s={},since:c=0}=await r(),l;if(i===`test`)return t({body:s.test,data:`/settings`});try{let e=await a();await p(e,s);let t=async(e,t,r)=>r>c&&t>(await n(e)??0),r=[h(e,t,s),i===`reminder`?[]:m(e,t,s)];l=(await Promise.all(r)).flat().filter(e=>e!==void 0)}catch{return t({body:s[i],data:i===`reminder`?`/saved`:`/`})}for(let{key:e,mark:n,...r}of l)await o.put(`/${e}`,Response.json(n)),await t(r);if(!l.length&&(await e.pushManager.getSubscription())?.endpoint.includes(`.push.apple.com/`)){await t({body:s[i],silent:!0,renotify:!1});for(let t of await e.getNotifications({tag:`push`}))t.close()}}async function p({call:n},r){await Promise.allSettled((await e.getNotifications()).map(async({data:e,tag:i,title:a,body:o})=>{let[,s,c]=/^\/rooms\/(\w+)\/(\d+)$/.exec(e)??[];if(!s||o===r.deleted)return;let{events:l}=await n(`MessageService/ListThread`,{room:s,rootSeq:c,pageSize:1});l?.[0]?.text||await t({title:a,tag:i,data:e,body:r.deleted,silent:!0,renotify:!1})}))}async function m({call:e},t,n){let{notifications:r=[]}=await e(`AccountService/ListNotifications`,{pageSize:u});return Promise.all(r.reverse().map(async({room:r=``,event:i={},time:a=``})=>{let o=Number(i.seq);if(!await t(r,o,Date.parse(a)))return;let[{room:s},{people:[c={}]=[]},{unread:l}]=await Promise.all([e(`RoomService/GetRoom`,{room:r}),e(`PersonService/GetPeople`,{ids:[i.sender]}),e(`MessageService/ListUnread`,{rooms:[r]})]),u=s?.peer||s?.groupTalk?Number(l?.[0]?.messages):0,f=[c.name||c.userName||c.subject,s?.name,u>1&&`${u} ${n.unread}`],p=i.call?n.call??``:g(i.text)||(i.files??[]).map(({name:e})=>e).join(`, `);return{key:r,mark:o,title:f.filter(Boolean).join(` · `).replace(/[\u202a-\u202e\u2066-\u2069]/g,``),body:p.slice(0,d),tag:r,data:`/rooms/${r}/${i.seq}`,requireInteraction:i.call}}))}async function h({call:e,now:t},n,r){let{messages:i=[]}=await e(`MessageService/ListSaved`,{pageSize:1e3}),[{room:a,seq:o,event:s,mark:c=0}={}]=i.map(e=>({...e,mark:Date.parse(e.remindAt??``)})).filter(({mark:e})=>e<=t).sort((e,t)=>t.mark-e.mark);if(!await n(`reminder`,c,c))return[];let l=g(s?.text).slice(0,d);return[{key:`reminder`,mark:c,title:r.reminder,body:l,tag:`${a}/${o} ${c}`,data:`/saved`}]}var g=(e=``)=>e.slice(0,1600).replace(/\[([^\]]+)\]\(\S+\)/g,`$1`).replace(/^```.*|^> |\*\*|~~|`/gm,``).trim(),_=2e3,v=e=>navigator.locks.request(`notify`,e);addEventListener(`push`,e=>e.waitUntil(Promise.allSettled([v(()=>f(e.data?.text())),v(c)]))),addEventListener(`sync`,e=>e.waitUntil(v(c))),addEventListener(`message`,e=>e.waitUntil(new Promise(e=>setTimeout(e,_)).then(()=>v(c))))})();