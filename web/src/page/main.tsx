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

// A token for this tab alone, where something else than the page signs people in.
begin(sessionStorage.getItem('hansard.token') ?? undefined);
addEventListener('click', followLinks);
followClock();
followLongPresses();
followPush();
render(<App />, document.body);
// Browsers allow it on https and on this machine; without it the page needs a network to open.
if (import.meta.env.PROD) navigator.serviceWorker?.register(serviceWorker(language())).catch(() => undefined);
