import { render } from 'preact';
import '../styles/index.css';
import { followClock } from '../model/time.ts';
import { App } from './app.tsx';
import { followPush } from './notify.ts';
import { preferences } from './preferences.ts';
import { followLinks } from './route.ts';
import { begin } from './session.ts';
import './sync.ts';
import { serviceWorker } from './trusted.ts';
import { followLongPresses } from './ui/long-press.ts';
import { choose, language, load } from './words.ts';

const wanted = preferences.peek().language;
const chosen = choose(wanted ? [wanted] : navigator.languages);
await load(chosen);

// An optional token for this tab only, for setups in which users do not sign in through the page.
begin(sessionStorage.getItem('hansard.token') ?? undefined);
addEventListener('click', followLinks);
followClock();
followLongPresses();
followPush();
render(<App />, document.body);
// Service workers require HTTPS or localhost. Without one, the page cannot open offline.
if (import.meta.env.PROD) navigator.serviceWorker?.register(serviceWorker(language())).catch(() => undefined);
