// Components that other pages load from the files chunk.
import { lazy } from '../ui/lazy.tsx';

const load = () => import('./files.ts');

export const Files = lazy(async () => (await load()).Files, true);
export const Tray = lazy(async () => (await load()).Tray, true);
