// A line-based diff of two texts.

export interface Line {
  text: string;
  /** `old`: the line was removed. `new`: the line was added. */
  in: 'old' | 'new' | 'both';
  /** The line number in the new text, or in the old text for a removed line. */
  number: number;
}

/** The maximum size of the LCS table. Above it, the differing part is shown as all removed and then all added. */
const MAX_CELLS = 4_000_000;

export function diffLines(before: string, after: string): Line[] {
  const [old, current] = [before, after].map(text => (text ? text.split('\n') : [])) as [string[], string[]];
  let [from, end] = [0, 0];
  while (from < Math.min(old.length, current.length) && old[from] === current[from]) from++;
  while (end < Math.min(old.length, current.length) - from && old.at(-1 - end) === current.at(-1 - end)) end++;
  const [a, b] = [old.slice(from, old.length - end), current.slice(from, current.length - end)];
  const common = longestCommonSubsequence(a, b);

  const lines: Line[] = current.slice(0, from).map((text, at) => ({ text, in: 'both', number: at + 1 }));
  let [i, j] = [0, 0];
  const put = (kind: Line['in'], text = ''): void => {
    lines.push({ text, in: kind, number: from + (kind === 'old' ? i : j) + 1 });
    if (kind !== 'new') i++;
    if (kind !== 'old') j++;
  };
  for (const [oldIndex, newIndex] of common) {
    while (i < oldIndex) put('old', a[i]);
    while (j < newIndex) put('new', b[j]);
    put('both', b[j]);
  }
  while (i < a.length) put('old', a[i]);
  while (j < b.length) put('new', b[j]);
  for (let at = current.length - end; at < current.length; at++)
    lines.push({ text: current[at] as string, in: 'both', number: at + 1 });
  return lines;
}

/** Returns the matching lines as pairs of indexes, or no pairs if the table would exceed `MAX_CELLS`. */
function longestCommonSubsequence(a: string[], b: string[]): [number, number][] {
  const width = b.length + 1;
  if ((a.length + 1) * width > MAX_CELLS) return [];
  const longest = new Uint32Array((a.length + 1) * width);
  const at = (i: number, j: number): number => longest[i * width + j] as number;
  for (let i = a.length - 1; i >= 0; i--) {
    for (let j = b.length - 1; j >= 0; j--) {
      longest[i * width + j] = a[i] === b[j] ? at(i + 1, j + 1) + 1 : Math.max(at(i + 1, j), at(i, j + 1));
    }
  }
  const pairs: [number, number][] = [];
  for (let [i, j] = [0, 0]; i < a.length && j < b.length;) {
    if (a[i] === b[j]) pairs.push([i++, j++]);
    else if (at(i + 1, j) >= at(i, j + 1)) i++;
    else j++;
  }
  return pairs;
}
