import { render } from 'preact';
import '../styles/index.css';
import { watchClock } from '../model/time.ts';
import { App } from './app.tsx';
import { initPush } from './notify.ts';
import { preferences } from './preferences.ts';
import { followLinks } from './route.ts';
import { begin } from './session.ts';
import './sync.ts';
import { serviceWorker } from './trusted.ts';
import { emulateLongPress } from './ui/long-press.ts';
import { chooseLanguage, language, loadLanguage } from './words.ts';

const preferred = preferences.peek().language;
const chosen = chooseLanguage(preferred ? [preferred] : navigator.languages);
await loadLanguage(chosen);

// An optional token for this tab only, for setups in which users do not sign in through the page.
begin(sessionStorage.getItem('hansard.token') ?? undefined);
addEventListener('click', followLinks);
watchClock();
emulateLongPress();
initPush();
render(<App />, document.body);
// Service workers require HTTPS or localhost. Without one, the page cannot open offline.
if (import.meta.env.PROD) navigator.serviceWorker?.register(serviceWorker(language())).catch(() => undefined);
