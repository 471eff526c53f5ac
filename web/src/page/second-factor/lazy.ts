import { lazy } from '../ui/lazy.tsx';

export type { Challenge } from './second-factor.tsx';

export const SecondFactor = lazy(async () => (await import('./second-factor.tsx')).SecondFactor, true);
