const CACHE = 'hansard-' + "b1fe9977f8ee";
const FILES = ["/","/icon.svg","/assets/common-B2bbSVYW.js","/assets/common-cUW12Dj_.js","/assets/files-WFENturp.js","/assets/index-DL6Ywota.js","/assets/opening-D7OT7oJt.css","/assets/worker-AAqzgrMy.js"];
const WORDS = {"de":["/assets/words-de-DEAG4Hha.js"],"en":["/assets/words-en-DU397rC8.js"]};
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
(function(){var e=/\/((Send|Edit|Redact)Message|RemoveMember|AskAcknowledgement)$/;function t(t,n){if(n?.provisional&&e.test(t.method))return{...t,seq:Number(n.seq),keptSince:Date.now()}}var n=e=>Date.now()-e>2592e6,{registration:r}=globalThis,i=({title:e=`Hansard`,...t})=>r.showNotification(e,{data:`/`,renotify:!0,icon:`/icon-192.png`,badge:`/badge.png`,...t}),a=async()=>(await clients.matchAll({includeUncontrolled:!0})).some(e=>e.visibilityState===`visible`&&!e.url.endsWith(`.txt`));async function o(e){for(let t of await r.getNotifications({tag:e}))t.close()}var s=async(e,t)=>(await caches.open(`push`)).put(`/${e}`,Response.json(t)),c=async e=>(await caches.match(`/${e}`,{cacheName:`push`}))?.json(),l=async()=>await c(`setup`)??{},u=8e3;async function d(){let e=AbortSignal.timeout(u),t=async(t,n)=>{let r=await fetch(`/v1/${t}`,{method:`POST`,signal:e,...n});if(!r.ok)throw Error(`${t}: ${r.status}`);return r},n=await t(`session/token`),r={authorization:`Bearer ${(await n.json()).token}`};return{now:(Date.parse(n.headers.get(`date`)??``)||Date.now())+2e3,call:async(e,n)=>(await t(`call/${e}`,{headers:r,body:JSON.stringify(n)})).json()}}var f=`unsent`,p=e=>new Promise((t,n)=>{e.onsuccess=()=>t(e.result),e.onerror=()=>n(e.error)});async function m(){if(await a())throw Error(`a page is open`);let e=indexedDB.open(`hansard`);e.onupgradeneeded=()=>e.transaction?.abort();let t=await p(e),n=()=>t.transaction(`unsent`,`readwrite`).objectStore(`unsent`),r=(await p(n().getAll())).filter(({refused:e,keptSince:t})=>!e&&!t),[s]=r.length?await h(r,n).catch(()=>r.map(({room:e})=>e)):[];if(t.close(),s){let{words:e}=await l();throw e&&await i({tag:f,body:e.unsent,data:`/rooms/${s}`,renotify:!1}),Error(`message not sent`)}await o(f)}async function h(e,r){let{call:i}=await d(),{people:a}=await i(`PersonService/GetPeople`,{}),o=new Set;for(let s of e){let{id:e,person:c,room:l,method:u,body:d,order:f=0}=s;if(c!==a?.[0]?.id||o.has(l))continue;let m=!n(s.written)&&!d.acknowledgeBy&&!d.cancels&&await i(u,{...d,requestId:e,room:l}).catch(()=>void 0);if(!m){o.add(l);continue}let h=t(s,m.commit),g=await p(r().openCursor(f));g&&await p(h?g.update(h):g.delete())}return o}var g=({userName:e,issuer:t,email:n,subject:r}={})=>e||(t===`mailto:`?n:r)||``;function _(e,t){let{from:n=``,until:r=``}=e??{};return Date.parse(n)>t||Date.parse(r)<=t?void 0:e}var v,y=()=>Date.now()-(v??0);function b(e,t,n=new Date(y())){if(!e||!t||e===t)return!1;let r=`${String(n.getHours()).padStart(2,`0`)}:${String(n.getMinutes()).padStart(2,`0`)}`;return e<t?r>=e&&r<t:r>=e||r<t}var x=(e=new Date(y()))=>e.getDay()%6==0;async function S({call:e}){let{person:t,settings:n=`{}`}=await e(`AccountService/GetAccount`,{}),{quietFrom:r,quietTo:i,quietWeekends:a,takesUrgent:o=!0}=JSON.parse(n).web??{};return(e,n)=>n&&o||!(_(t?.absence,e)?.availability===`AVAILABILITY_BUSY`||b(r,i,new Date(e))||a&&x(new Date(e)))}var C=5,w=160,T=`idle`;async function E(e=`messages`){let{words:t={}}=await l(),n={tag:e,body:t[e],data:{reminder:`/saved`,test:`/settings`}[e]??`/`};if(e===`test`){await s(e,1),await i(n),await s(e,2),await D();return}try{if(await D(e===`messages`))return}catch{return i(n)}if(!(await r.pushManager.getSubscription())?.endpoint.includes(`.push.apple.com/`)&&await a())return;let{title:o,tag:c,body:u,data:d,requireInteraction:f}=(await r.getNotifications()).findLast(({tag:e})=>e!==`unsent`)??{tag:T,body:t.idle};await i({title:o,tag:c,body:u,data:d,requireInteraction:f,silent:!0,renotify:!1})}async function D(e=!1){let{words:t={},since:n=0}=await l(),r=await d();await O(r,t);let a=async(e,t,r)=>r>n&&t>(await c(e)??0),u=e?()=>!0:await S(r),f=await Promise.all([A(r,a,t),k(r,a,u,t)]),p=f.flatMap(e=>e.found);for(let{key:e,mark:t,...n}of p)await i(n),await s(e,t),await o(T);if(f.some(e=>e.incomplete))throw Error(`some rooms are unreachable`);return p.length>0}async function O({call:e},t){await Promise.allSettled((await r.getNotifications()).map(async({data:n,tag:r,title:a,body:o})=>{let[,s,c]=/^\/rooms\/(\w+)\/(\d+)$/.exec(n)??[];if(!s||o===t.deleted)return;let{events:l=[]}=await e(`MessageService/ListThread`,{room:s,rootSeq:c,pageSize:1}),[{text:u,files:d,call:f}={}]=l;u||d||f||await i({title:a,tag:r,data:n,body:t.deleted,silent:!0,renotify:!1})}))}async function k({call:e},t,n,r){let{notifications:i=[],incomplete:a}=await e(`AccountService/ListNotifications`,{}),o=[];for(let r of i){let{room:i=``,event:a={},time:s=``}=r;if(!await t(i,Number(a.seq),Date.parse(s)))continue;let c=a.mentionAll&&(await e(`RoomService/GetRoom`,{room:i})).room?.peer;n(Date.parse(s),!!c)&&o.push(r)}return{found:(await Promise.all(o.map(async({room:t=``,event:n={}},i)=>{let a=Number(n.seq);if(i>=C)return{key:t,mark:a,tag:`messages`,body:r.messages,renotify:!1};let[{room:o},{people:[s={}]=[]},{unread:c}]=await Promise.all([e(`RoomService/GetRoom`,{room:t}),e(`PersonService/GetPeople`,{ids:[n.sender]}),e(`MessageService/ListUnread`,{rooms:[t]})]),l=o?.peer||o?.groupTalk?Number(c?.[0]?.messages):0,u=s.name||g(s),d=[s.bot?`${u} (${r.bot??`Bot`})`:u,o?.name,l>1&&`${l} ${r.unread}`],f=n.call?r.call??``:j(n.text)||(n.files??[]).map(({name:e})=>e).join(`, `);return{key:t,mark:a,title:d.filter(Boolean).join(` · `).replace(/[\u202a-\u202e\u2066-\u2069]/g,``),body:f.slice(0,w),tag:t,data:`/rooms/${t}/${n.seq}`,requireInteraction:n.call}}))).reverse(),incomplete:a}}async function A({call:e,now:t},n,r){let{messages:i=[],incomplete:a}=await e(`MessageService/ListSaved`,{pageSize:1e3}),o=[];for(let{room:e,seq:s,event:c,remindAt:l=``}of i){let i=Date.parse(l),u=`reminder/${i}`;if(!(i<=t&&await n(`reminder`,i,i)&&await n(u,i,i)))continue;let d=o.length<C?{tag:`${e}/${s} ${i}`,body:j(c?.text).slice(0,w)}:{tag:`reminder`,renotify:!1};o.push({key:a?u:`reminder`,mark:i,title:r.reminder,data:`/saved`,...d})}return{found:o.sort((e,t)=>e.mark-t.mark),incomplete:a}}var j=(e=``)=>e.slice(0,1600).replace(/\[([^\]]+)\]\(\S+\)/g,`$1`).replace(/^```.*|^> |\*\*|~~|`/gm,``).trim();async function M(){let{words:e={},credential:t}=await l();if(t){try{let{call:e}=await d(),{serverKey:n=``,removed:i}=await e(`AccountService/ListPushSubscriptions`,{});if(i?.includes(t))return;let{pushManager:a}=r;await(await a.getSubscription())?.unsubscribe();let o=Uint8Array.from(atob(n),e=>e.charCodeAt(0)),{endpoint:s,keys:c}=(await a.subscribe({userVisibleOnly:!0,applicationServerKey:o})).toJSON(),{timeZone:l}=Intl.DateTimeFormat().resolvedOptions();await e(`AccountService/SubscribePush`,{requestId:crypto.randomUUID(),endpoint:s,...c,timeZone:l})}catch{return i({tag:`paused`,body:e.paused})}await D()}}var N=2e3,P=e=>navigator.locks.request(`notify`,e);addEventListener(`push`,e=>e.waitUntil(Promise.allSettled([P(()=>E(e.data?.text())),P(m)]))),addEventListener(`pushsubscriptionchange`,e=>e.waitUntil(P(M))),addEventListener(`sync`,e=>e.waitUntil(P(m))),addEventListener(`message`,e=>e.waitUntil(new Promise(e=>setTimeout(e,N)).then(()=>P(m))))})();