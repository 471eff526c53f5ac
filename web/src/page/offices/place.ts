import { stripBidi } from '../ui/name.ts';

/** Capitalises a site, which operators write in lower case. */
export const officeName = (site: string): string =>
  stripBidi(site).replace(/(^|[ -])\p{Ll}/gu, first => first.toUpperCase());
