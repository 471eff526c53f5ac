// Word boundaries. A word ends at any non-letter, and between any two letters in scripts without spaces.

/** Scripts without spaces between words, and Hangul, which attaches suffixes directly to a name. */
const UNSPACED =
  /[\p{Script=Han}\p{Script=Hiragana}\p{Script=Katakana}\p{Script=Hangul}\p{Script=Thai}\p{Script=Lao}\p{Script=Khmer}\p{Script=Myanmar}]/u;
const LETTER = /[\p{L}\p{M}\p{N}_]/u;

/** Whether a character is a word character in a script that separates words with spaces. */
export function isWordCharacter(character: string): boolean {
  return LETTER.test(character) && !UNSPACED.test(character);
}

export const isUnspaced = (character: string): boolean => UNSPACED.test(character);

/** Returns the code point that ends at index `at`, or an empty string at the start of the text. */
export function characterBefore(text: string, at: number): string {
  const last = text.charCodeAt(at - 1);
  return text.slice(at - (last >= 0xdc00 && last < 0xe000 ? 2 : 1), at);
}

export function characterAt(text: string, at: number): string {
  const code = text.codePointAt(at);
  return code === undefined ? '' : String.fromCodePoint(code);
}
