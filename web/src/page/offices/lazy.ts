// Components that are loaded only in a company with offices.
import { lazy } from '../ui/lazy.tsx';

const load = () => import('./offices.tsx');

export const IsolationBanner = lazy(async () => (await load()).IsolationBanner, true);
export const ReachabilityBanner = lazy(async () => (await load()).ReachabilityBanner, true);
export const BranchEvent = lazy(async () => (await load()).BranchEvent, true);
export const Home = lazy(async () => (await load()).Home, true);
export const HomeChoice = lazy(async () => (await load()).HomeChoice, true);
export const Restored = lazy(async () => (await load()).Restored, true);
