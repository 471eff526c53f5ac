// Converts cells pasted from a spreadsheet to a Markdown table. The clipboard has tab-separated text and HTML.
import { MAX_HTML_LENGTH, textOfHtml, withMarks } from './pasted.ts';

const QUOTED_CELL = /"((?:[^"]|"")*)"(?=[\t\n]|$)/y;
const PLAIN_CELL = /[^\t\n]*/y;
const NUMBER = /^[-+−(]?\p{Sc}?\s?\d[\d.,'\s]*[%\p{Sc})]?$/u;

/** Returns undefined unless the text is a table with at least two rows and two columns. */
export function tableOf(copied: string, html: string): string | undefined {
  const text = copied.replace(/\r\n?/g, '\n').replace(/\n$/, '');
  // Without a table in the HTML, the tabs may belong to source code or a log.
  if (!text.includes('\t') || !(/<table\b/i.test(html) || /(^|\t)"[^"\t]*\n/m.test(text))) return undefined;
  const htmlCells = html.length > MAX_HTML_LENGTH ? [] : cellsOfHtml(html);
  let rows = cellsOfText(text);
  if (!isGrid(rows) || rows.length !== htmlCells.length) {
    // LibreOffice may leave a multi-line cell unquoted. In that case only the HTML shows where a row ends.
    const htmlRows = htmlCells.map(row => row.map(linesOf));
    if (htmlRows.flat().join('').replace(/\s/g, '') === text.replace(/\s/g, '')) rows = htmlRows;
  }
  if (!isGrid(rows)) return undefined;
  const [head = [], ...body] = rows.map((row, y) =>
    row.map((cell, x) => escaped(withMarks(cell, htmlCells[y]?.[x] ?? ''))),
  );
  const rule = head.map((_, x) => (rows.slice(1).every(row => !row[x] || NUMBER.test(row[x].trim())) ? '--:' : '---'));
  return [head, rule, ...body].map(row => `| ${row.join(' | ')} |`).join('\n');
}

const isGrid = (rows: string[][]): boolean =>
  rows.length > 1 && rows.every(({ length }) => length > 1 && length === rows[0]?.length);

const escaped = (cell: string): string =>
  cell.trim().replaceAll('|', '\\|').replaceAll('\n', '<br>').replaceAll('\t', ' ');

const linesOf = (cell: string): string =>
  cell
    .split(/<br\b[^>]*>/i)
    .map(line => textOfHtml(line).trim())
    .join('\n');

function cellsOfHtml(html: string): string[][] {
  const [table = ''] = html.split(/<\/table>/i);
  const [, ...rows] = table.split(/<tr\b[^>]*>/i);
  return rows.map(row => row.split(/<t[dh]\b[^>]*>/i).slice(1));
}

function cellsOfText(text: string): string[][] {
  const rows: string[][] = [[]];
  for (let at = 0; at <= text.length; at++) {
    QUOTED_CELL.lastIndex = PLAIN_CELL.lastIndex = at;
    const [quoted = '', inside = ''] = QUOTED_CELL.exec(text) ?? [];
    const [plain = ''] = PLAIN_CELL.exec(text) ?? [];
    // Spreadsheets quote a cell if it contains line breaks or tabs. Other quotation marks are part of the content.
    const isQuoted = /[\t\n]/.test(inside);
    rows.at(-1)?.push(isQuoted ? inside.replaceAll('""', '"') : plain);
    at += (isQuoted ? quoted : plain).length;
    if (text[at] === '\n') rows.push([]);
  }
  return rows;
}
