const CACHE = 'hansard-' + "1ff886b21f2b";
const FILES = ["/","/icon.svg","/assets/common-BP7_BPCJ.js","/assets/common-DLHbl6CX.js","/assets/files-DoVAysIL.js","/assets/index-Xlz8ge2o.js","/assets/opening-D7OT7oJt.css","/assets/worker-DXO4bq6q.js"];
const WORDS = {"de":["/assets/words-de-CoJTKqR3.js"],"en":["/assets/words-en-B3W4iIVs.js"]};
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
(function(){var e=/\/((Send|Edit|Redact)Message|RemoveMember|AskAcknowledgement)$/;function t(t,n){if(n?.provisional&&e.test(t.method))return{...t,seq:Number(n.seq),keptSince:Date.now()}}var{registration:n}=globalThis,r=({title:e=`Hansard`,...t})=>n.showNotification(e,{data:`/`,renotify:!0,icon:`/icon-192.png`,badge:`/badge.png`,...t}),i=async()=>(await clients.matchAll({includeUncontrolled:!0})).some(e=>e.visibilityState===`visible`&&!e.url.endsWith(`.txt`));async function a(e){for(let t of await n.getNotifications({tag:e}))t.close()}var o=async(e,t)=>(await caches.open(`push`)).put(`/${e}`,Response.json(t)),s=async e=>(await caches.match(`/${e}`,{cacheName:`push`}))?.json(),c=async()=>await s(`setup`)??{},l=8e3;async function u(){let e=AbortSignal.timeout(l),t=async(t,n)=>{let r=await fetch(`/v1/${t}`,{method:`POST`,signal:e,...n});if(!r.ok)throw Error(`${t}: ${r.status}`);return r},n=await t(`session/token`),r={authorization:`Bearer ${(await n.json()).token}`};return{now:(Date.parse(n.headers.get(`date`)??``)||Date.now())+2e3,call:async(e,n)=>(await t(`call/${e}`,{headers:r,body:JSON.stringify(n)})).json()}}var d=`unsent`,f=e=>new Promise((t,n)=>{e.onsuccess=()=>t(e.result),e.onerror=()=>n(e.error)});async function p(){if(await i())throw Error(`a page is open`);let e=indexedDB.open(`hansard`);e.onupgradeneeded=()=>e.transaction?.abort();let t=await f(e),n=()=>t.transaction(`unsent`,`readwrite`).objectStore(`unsent`),o=(await f(n().getAll())).filter(({refused:e,keptSince:t})=>!e&&!t),[s]=o.length?await m(o,n).catch(()=>o.map(({room:e})=>e)):[];if(t.close(),s){let{words:e}=await c();throw e&&await r({tag:d,body:e.unsent,data:`/rooms/${s}`,renotify:!1}),Error(`message not sent`)}await a(d)}async function m(e,n){let{call:r}=await u(),{people:i}=await r(`PersonService/GetPeople`,{}),a=new Set;for(let o of e){let{id:e,person:s,room:c,method:l,body:u,order:d=0}=o;if(s!==i?.[0]?.id||a.has(c))continue;let p=!u.acknowledgeBy&&!u.cancels&&await r(l,{...u,requestId:e,room:c}).catch(()=>void 0);if(!p){a.add(c);continue}let m=t(o,p.commit),h=await f(n().openCursor(d));h&&await f(m?h.update(m):h.delete())}return a}var h=({userName:e,issuer:t,email:n,subject:r}={})=>e||(t===`mailto:`?n:r)||``;function g(e,t){let{from:n=``,until:r=``}=e??{};return Date.parse(n)>t||Date.parse(r)<=t?void 0:e}var _,v=()=>Date.now()-(_??0);function y(e,t,n=new Date(v())){if(!e||!t||e===t)return!1;let r=`${String(n.getHours()).padStart(2,`0`)}:${String(n.getMinutes()).padStart(2,`0`)}`;return e<t?r>=e&&r<t:r>=e||r<t}var b=(e=new Date(v()))=>e.getDay()%6==0;async function x({call:e}){let{person:t,settings:n=`{}`}=await e(`AccountService/GetAccount`,{}),{quietFrom:r,quietTo:i,quietWeekends:a,takesUrgent:o=!0}=JSON.parse(n).web??{};return(e,n)=>n&&o||!(g(t?.absence,e)?.availability===`AVAILABILITY_BUSY`||y(r,i,new Date(e))||a&&b(new Date(e)))}var S=5,C=160,w=`idle`;async function T(e=`messages`){let{words:t={}}=await c(),a={tag:e,body:t[e],data:{reminder:`/saved`,test:`/settings`}[e]??`/`};if(e===`test`){await o(e,1),await r(a),await o(e,2),await E();return}try{if(await E(e===`messages`))return}catch{return r(a)}if(!(await n.pushManager.getSubscription())?.endpoint.includes(`.push.apple.com/`)&&await i())return;let{title:s,tag:l,body:u,data:d,requireInteraction:f}=(await n.getNotifications()).findLast(({tag:e})=>e!==`unsent`)??{tag:w,body:t.idle};await r({title:s,tag:l,body:u,data:d,requireInteraction:f,silent:!0,renotify:!1})}async function E(e=!1){let{words:t={},since:n=0}=await c(),i=await u();await D(i,t);let l=async(e,t,r)=>r>n&&t>(await s(e)??0),d=e?()=>!0:await x(i),f=await Promise.all([k(i,l,t),O(i,l,d,t)]),p=f.flatMap(e=>e.found);for(let{key:e,mark:t,...n}of p)await r(n),await o(e,t),await a(w);if(f.some(e=>e.incomplete))throw Error(`some rooms are unreachable`);return p.length>0}async function D({call:e},t){await Promise.allSettled((await n.getNotifications()).map(async({data:n,tag:i,title:a,body:o})=>{let[,s,c]=/^\/rooms\/(\w+)\/(\d+)$/.exec(n)??[];if(!s||o===t.deleted)return;let{events:l=[]}=await e(`MessageService/ListThread`,{room:s,rootSeq:c,pageSize:1}),[{text:u,files:d,call:f}={}]=l;u||d||f||await r({title:a,tag:i,data:n,body:t.deleted,silent:!0,renotify:!1})}))}async function O({call:e},t,n,r){let{notifications:i=[],incomplete:a}=await e(`AccountService/ListNotifications`,{}),o=[];for(let r of i){let{room:i=``,event:a={},time:s=``}=r;if(!await t(i,Number(a.seq),Date.parse(s)))continue;let c=a.mentionAll&&(await e(`RoomService/GetRoom`,{room:i})).room?.peer;n(Date.parse(s),!!c)&&o.push(r)}return{found:(await Promise.all(o.map(async({room:t=``,event:n={}},i)=>{let a=Number(n.seq);if(i>=S)return{key:t,mark:a,tag:`messages`,body:r.messages,renotify:!1};let[{room:o},{people:[s={}]=[]},{unread:c}]=await Promise.all([e(`RoomService/GetRoom`,{room:t}),e(`PersonService/GetPeople`,{ids:[n.sender]}),e(`MessageService/ListUnread`,{rooms:[t]})]),l=o?.peer||o?.groupTalk?Number(c?.[0]?.messages):0,u=s.name||h(s),d=[s.bot?`${u} (${r.bot??`Bot`})`:u,o?.name,l>1&&`${l} ${r.unread}`],f=n.call?r.call??``:A(n.text)||(n.files??[]).map(({name:e})=>e).join(`, `);return{key:t,mark:a,title:d.filter(Boolean).join(` · `).replace(/[\u202a-\u202e\u2066-\u2069]/g,``),body:f.slice(0,C),tag:t,data:`/rooms/${t}/${n.seq}`,requireInteraction:n.call}}))).reverse(),incomplete:a}}async function k({call:e,now:t},n,r){let{messages:i=[],incomplete:a}=await e(`MessageService/ListSaved`,{pageSize:1e3}),o=[];for(let{room:e,seq:s,event:c,remindAt:l=``}of i){let i=Date.parse(l),u=`reminder/${i}`;if(!(i<=t&&await n(`reminder`,i,i)&&await n(u,i,i)))continue;let d=o.length<S?{tag:`${e}/${s} ${i}`,body:A(c?.text).slice(0,C)}:{tag:`reminder`,renotify:!1};o.push({key:a?u:`reminder`,mark:i,title:r.reminder,data:`/saved`,...d})}return{found:o.sort((e,t)=>e.mark-t.mark),incomplete:a}}var A=(e=``)=>e.slice(0,1600).replace(/\[([^\]]+)\]\(\S+\)/g,`$1`).replace(/^```.*|^> |\*\*|~~|`/gm,``).trim();async function j(){let{words:e={},credential:t}=await c();if(t){try{let{call:e}=await u(),{serverKey:r=``,removed:i}=await e(`AccountService/ListPushSubscriptions`,{});if(i?.includes(t))return;let{pushManager:a}=n;await(await a.getSubscription())?.unsubscribe();let o=Uint8Array.from(atob(r),e=>e.charCodeAt(0)),{endpoint:s,keys:c}=(await a.subscribe({userVisibleOnly:!0,applicationServerKey:o})).toJSON(),{timeZone:l}=Intl.DateTimeFormat().resolvedOptions();await e(`AccountService/SubscribePush`,{requestId:crypto.randomUUID(),endpoint:s,...c,timeZone:l})}catch{return r({tag:`paused`,body:e.paused})}await E()}}var M=2e3,N=e=>navigator.locks.request(`notify`,e);addEventListener(`push`,e=>e.waitUntil(Promise.allSettled([N(()=>T(e.data?.text())),N(p)]))),addEventListener(`pushsubscriptionchange`,e=>e.waitUntil(N(j))),addEventListener(`sync`,e=>e.waitUntil(N(p))),addEventListener(`message`,e=>e.waitUntil(new Promise(e=>setTimeout(e,M)).then(()=>N(p))))})();