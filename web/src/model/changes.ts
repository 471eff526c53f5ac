// A line-based diff of two texts.

export interface Line {
  text: string;
  /** `old`: the line was removed. `new`: the line was added. */
  in: 'old' | 'new' | 'both';
  /** The line number in the new text, or in the old text for a removed line. */
  number: number;
}

/** The maximum size of the LCS table. Above it, the differing part is shown as all removed and then all added. */
const MOST_CELLS = 4_000_000;

export function changesOf(before: string, after: string): Line[] {
  const [old, now] = [before, after].map(text => (text ? text.split('\n') : [])) as [string[], string[]];
  let [from, end] = [0, 0];
  while (from < Math.min(old.length, now.length) && old[from] === now[from]) from++;
  while (end < Math.min(old.length, now.length) - from && old.at(-1 - end) === now.at(-1 - end)) end++;
  const [a, b] = [old.slice(from, old.length - end), now.slice(from, now.length - end)];
  const common = commonOf(a, b);

  const lines: Line[] = now.slice(0, from).map((text, at) => ({ text, in: 'both', number: at + 1 }));
  let [i, j] = [0, 0];
  const put = (kind: Line['in'], text = ''): void => {
    lines.push({ text, in: kind, number: from + (kind === 'old' ? i : j) + 1 });
    if (kind !== 'new') i++;
    if (kind !== 'old') j++;
  };
  for (const [atOld, atNow] of common) {
    while (i < atOld) put('old', a[i]);
    while (j < atNow) put('new', b[j]);
    put('both', b[j]);
  }
  while (i < a.length) put('old', a[i]);
  while (j < b.length) put('new', b[j]);
  for (let at = now.length - end; at < now.length; at++)
    lines.push({ text: now[at] as string, in: 'both', number: at + 1 });
  return lines;
}

/** Returns the longest common subsequence, as pairs of indexes. */
function commonOf(a: string[], b: string[]): [number, number][] {
  const width = b.length + 1;
  if ((a.length + 1) * width > MOST_CELLS) return [];
  const longest = new Uint32Array((a.length + 1) * width);
  const at = (i: number, j: number): number => longest[i * width + j] as number;
  for (let i = a.length - 1; i >= 0; i--) {
    for (let j = b.length - 1; j >= 0; j--) {
      longest[i * width + j] = a[i] === b[j] ? at(i + 1, j + 1) + 1 : Math.max(at(i + 1, j), at(i, j + 1));
    }
  }
  const pairs: [number, number][] = [];
  for (let [i, j] = [0, 0]; i < a.length && j < b.length; ) {
    if (a[i] === b[j]) pairs.push([i++, j++]);
    else if (at(i + 1, j) >= at(i, j + 1)) i++;
    else j++;
  }
  return pairs;
}
