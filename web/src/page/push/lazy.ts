// Web Push components that other pages load on demand.
import { lazy } from '../ui/lazy.tsx';

const load = () => import('./push.tsx');

export const PushSettings = lazy(async () => (await load()).PushSettings, true);
export const HomeScreenHint = lazy(async () => (await load()).HomeScreenHint, true);
