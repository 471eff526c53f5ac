import { seen } from '../ui/name.ts';

/** Capitalises a site, which operators write in lower case. */
export const placeOf = (site: string): string => seen(site).replace(/(^|[ -])\p{Ll}/gu, first => first.toUpperCase());
