/** An emoji, its name, and its search keywords and shortcodes. */
export type Emoji = [emoji: string, name: string, words: string];

/** These are searched for far more often than other emoji with similar names, such as other thumbs and hearts. */
const POPULAR = /^(?:👍|👎|❤|😂|🎉|🙏|✅|👀)\ufe0f?$/u;

/**
 * Ranks how well a query matches an emoji. Lower is better: exact matches precede prefix matches. -1 means no match.
 */
function rank([emoji, name, words]: Emoji, query: string): number {
  const nameWords = name.split(/[\s:-]+/);
  const keywords = words.split(' ');
  const criteria = [
    name === query || keywords.includes(`:${query}`),
    POPULAR.test(emoji) && nameWords.some(word => word.startsWith(query)),
    nameWords[0] === query,
    nameWords.includes(query),
    name.startsWith(query),
    nameWords.some(word => word.startsWith(query)),
    keywords.includes(query),
    keywords.some(word => word.replace(':', '').startsWith(query)),
    name.includes(query),
  ];
  return criteria.indexOf(true);
}

export function findEmoji(all: readonly Emoji[], query: string, limit: number): Emoji[] {
  const word = query.trim().toLowerCase();
  const ranked = all.map(emoji => [rank(emoji, word), emoji] as const).filter(([at]) => at >= 0);
  return ranked
    .sort(([a], [b]) => a - b)
    .slice(0, limit)
    .map(([, emoji]) => emoji);
}
