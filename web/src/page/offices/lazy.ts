// Components that are loaded only in a company with offices.
import { lazy } from '../ui/lazy.tsx';

const load = () => import('./offices.tsx');

export const OfficeAlone = lazy(async () => (await load()).OfficeAlone, true);
export const Reach = lazy(async () => (await load()).Reach, true);
export const BranchEvent = lazy(async () => (await load()).BranchEvent, true);
export const Home = lazy(async () => (await load()).Home, true);
export const HomeChoice = lazy(async () => (await load()).HomeChoice, true);
export const Restored = lazy(async () => (await load()).Restored, true);
