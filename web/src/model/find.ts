/** ASCII replacements for letters that Unicode normalisation does not decompose. */
const ASCII_EQUIVALENTS: Record<string, string> = {
  ß: 'ss',
  ı: 'i',
  ł: 'l',
  ø: 'o',
  đ: 'd',
  æ: 'ae',
  œ: 'oe',
  þ: 'th',
};

const ASCII_ONLY = /^[ -~]*$/;

/** Removes case and accents, so that a search for Jose finds José. */
export function fold(text: string): string {
  // Fast path: hundreds of names are searched on each keystroke.
  if (ASCII_ONLY.test(text)) return text.toLowerCase();
  return text
    .toLowerCase()
    .normalize('NFKD')
    .replace(/\p{M}/gu, '')
    .replace(/[ßıłøđæœþ]/g, letter => ASCII_EQUIVALENTS[letter] ?? letter);
}

/** Spells umlauts as `ae`, `oe` and `ue`, as users do on keyboards without them. */
const expandUmlauts = (text: string): string =>
  text
    .toLowerCase()
    .normalize('NFC')
    .replace(/[äöü]/g, letter => `${fold(letter)}e`);

/** Whether every word of the query is a prefix of a word of the name. */
export function matches(name: string, query: string): boolean {
  const words = fold(query).split(/\s+/u).filter(Boolean);
  if (!words.length) return true;
  const spellings = ASCII_ONLY.test(name) ? [fold(name)] : [fold(name), fold(expandUmlauts(name))];
  return spellings.some(spelling => {
    const parts = spelling.split(/[\s._@-]+/u);
    return words.every(word => spelling.startsWith(word) || parts.some(part => part.startsWith(word)));
  });
}
