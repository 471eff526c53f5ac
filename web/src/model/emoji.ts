/** An emoji with its name, and further words and names from elsewhere by which people look for it. */
export type Emoji = [emoji: string, name: string, words: string];

/** Far more people look for these than for the others with a thumb or a heart in their names. */
const POPULAR = /^(?:👍|👎|❤|😂|🎉|🙏|✅|👀)\ufe0f?$/u;

/** How well a word fits, best first: it is the name, a word of it, or another word; or one of these begins so. -1: not at all. */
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
