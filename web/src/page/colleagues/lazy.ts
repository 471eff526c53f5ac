// Components that other pages load from the directory's chunk.
import { lazy } from '../ui/lazy.tsx';

const load = () => import('./colleagues.tsx');

export const OwnAvatar = lazy(async () => (await load()).OwnAvatar, true);
export const RemoveAvatar = lazy(async () => (await load()).RemoveAvatar, true);
