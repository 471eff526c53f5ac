// Components that other pages load from the directory's chunk.
import { lazy } from '../ui/lazy.tsx';

const load = () => import('./colleagues.tsx');

export const OwnFace = lazy(async () => (await load()).OwnFace, true);
export const RemoveFace = lazy(async () => (await load()).RemoveFace, true);
