import { language } from './time.ts';

const UNITS = ['byte', 'kilobyte', 'megabyte', 'gigabyte', 'terabyte'] as const;

/** Formats a byte count with a unit and at most 3 significant digits. */
export function formatSize(bytes: number): string {
  const step = Math.min(UNITS.length - 1, Math.max(0, Math.floor(Math.log10(bytes || 1) / 3)));
  // The short form of "byte" has no plural.
  const unitDisplay = step ? 'short' : 'long';
  const options = { style: 'unit', unit: UNITS[step], unitDisplay, maximumSignificantDigits: 3 } as const;
  return new Intl.NumberFormat(language(), options).format(bytes / 1000 ** step);
}
