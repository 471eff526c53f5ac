// Parses a pasted list of users to invite. Each line has an address, `Name <address>`, or two columns in either order.

export interface Invitee {
  /** Empty if the line has only an address. */
  name: string;
  email: string;
}

export interface BadLine {
  /** Counted from 1. */
  number: number;
  text: string;
  problem: 'address' | 'several' | 'columns' | 'quotes';
}

export interface AddressList {
  invitees: (Invitee & { number: number })[];
  bad: BadLine[];
  /** The number of lines that repeat an earlier address. */
  repeats: number;
}

const ADDRESS = /^[^\s@<>()[\],;:"\\]+@[\p{L}\p{N}-]+(\.[\p{L}\p{N}-]+)+$/u;
const MAILBOX = /^([^<>]*)<([^<>]*)>[\s,;]*$/;
const HEADING = /^(e[-\s]?)?mail([-\s_]?(address|adresse))?$|^(address|adresse)$/i;
const QUOTED = /"[^"]*"/g;
/** In order of precedence, because a name in a tab-separated or semicolon-separated line may contain a comma. */
const SEPARATORS = ['\t', ';', ','];

export const linesOf = (text: string): string[] => text.split(/\r\n?|\n/);

export function parseAddresses(pasted: string): AddressList {
  const list: AddressList = { invitees: [], bad: [], repeats: 0 };
  const seen = new Set<string>();
  // `trim` also removes a byte order mark.
  const lines = linesOf(pasted)
    .map((line, at) => ({ number: at + 1, text: line.trim() }))
    .filter(({ text }) => cellsOf(text).length);
  if (lines[0] && isHeader(lines[0].text)) lines.shift();
  for (const { number, text } of lines) {
    const found = parseLine(text);
    if (typeof found === 'string') list.bad.push({ number, text, problem: found });
    else if (seen.has(found.email.toLowerCase())) list.repeats++;
    else {
      seen.add(found.email.toLowerCase());
      list.invitees.push({ number, ...found });
    }
  }
  return list;
}

const isHeader = (line: string): boolean => !line.includes('@') && cellsOf(line).some(cell => HEADING.test(cell));

function parseLine(line: string): Invitee | BadLine['problem'] {
  if (line.replace(QUOTED, '').includes('"')) return 'quotes';
  // The name before `<address>` may contain a comma, even without quotes.
  const cells = MAILBOX.test(line) && !/[\t;].*</.test(line.replace(QUOTED, '')) ? [line] : cellsOf(line);
  const [cell, ...further] = cells.filter(cell => cell.includes('@'));
  if (!cell) return 'address';
  if (further.length) return 'several';
  const [, label = '', address = cell] = MAILBOX.exec(cell) ?? [];
  const email = address.trim().replace(/^mailto:/i, '');
  if (!ADDRESS.test(email)) return /@.*\s.*@/.test(email) ? 'several' : 'address';
  if (cells.length > 2) return 'columns';
  const name = unquoted(label) || (cells.find(other => other !== cell) ?? '');
  // E-mail programs repeat the address if they know no name.
  if (name.toLowerCase() === email.toLowerCase()) return { name: '', email };
  return name.includes('@') ? 'several' : { name, email };
}

/** Splits a line into its cells, and omits the empty ones. */
function cellsOf(line: string): string[] {
  const content = line.replace(/^[\s,;]+|[\s,;]+$/g, '');
  const separator = SEPARATORS.find(separator => content.replace(QUOTED, '').includes(separator)) ?? ',';
  const cells = content.match(new RegExp(`(?:"[^"]*"|[^${separator}])+`, 'g')) ?? [];
  return cells.map(unquoted).filter(Boolean);
}

function unquoted(cell: string): string {
  const [, inside] = /^"((?:[^"]|"")*)"$/.exec(cell.trim()) ?? [];
  return (inside?.replaceAll('""', '"') ?? cell).replace(/\s+/g, ' ').trim();
}
