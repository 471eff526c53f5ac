/** An emoji, its name, and its search keywords and shortcodes. */
export type Emoji = [emoji: string, name: string, words: string];

/** These are searched for far more often than other emoji with similar names, such as other thumbs and hearts. */
const POPULAR = /^(?:👍|👎|❤|😂|🎉|🙏|✅|👀)\ufe0f?$/u;

/**
 * Ranks how well a query matches an emoji. Lower is better: exact matches precede prefix matches. -1 means no match.
 */
function rank([emoji, name, words]: Emoji, wanted: string): number {
  const own = name.split(/[\s:-]+/);
  const others = words.split(' ');
  const fits = [
    name === wanted || others.includes(`:${wanted}`),
    POPULAR.test(emoji) && own.some(word => word.startsWith(wanted)),
    own[0] === wanted,
    own.includes(wanted),
    name.startsWith(wanted),
    own.some(word => word.startsWith(wanted)),
    others.includes(wanted),
    others.some(word => word.replace(':', '').startsWith(wanted)),
    name.includes(wanted),
  ];
  return fits.indexOf(true);
}

export function findEmoji(all: readonly Emoji[], wanted: string, most: number): Emoji[] {
  const word = wanted.trim().toLowerCase();
  const ranked = all.map(emoji => [rank(emoji, word), emoji] as const).filter(([at]) => at >= 0);
  return ranked
    .sort(([a], [b]) => a - b)
    .slice(0, most)
    .map(([, emoji]) => emoji);
}
