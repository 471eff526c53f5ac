import assert from 'node:assert/strict';
import { test } from 'node:test';
import { tableOf } from '../../src/model/spreadsheet.ts';
import { blocksOf } from '../../src/model/text.ts';

function pastedCells(text: string, html: string): string[][] {
  const [table, ...others] = blocksOf(tableOf(text, html) ?? '');
  assert.ok(table?.kind === 'table' && !others.length);
  return [table.head ?? [], ...table.rows].map(row =>
    row.map(({ inside }) => inside.map(part => ('text' in part ? part.text : part.kind)).join('')),
  );
}

test('cells pasted from Excel, Google Sheets and LibreOffice are preserved', () => {
  const cells = [
    ['', 'Note', 'Sum'],
    ['a|b', 'two\n"lines"', ''],
    ['', '', ''],
    ['"Best" & co', '24" wide', '1,200'],
  ];
  const text = (cell: string, end: string): string =>
    cells
      .map(row => row.join('\t'))
      .join(end)
      .replace('two\n"lines"', cell);
  const html = (open: string, br: string, empty = ''): string => {
    const inside = (cell: string): string => cell.replace('&', '&amp;').replaceAll('"', '&quot;').replace('\n', br);
    return `<table>${cells.map(row => `<tr>${row.map(cell => `${open}${inside(cell) || empty}</td>`).join('')}</tr>`).join('')}</table>`;
  };
  const quoted = '"two\n""lines"""';
  const formats: Record<string, [string, string]> = {
    'Excel, with different line endings for rows and within cells': [
      `${text(quoted, '\r\n')}\r\n`,
      `<style>br{}</style>${html('\r\n <td class=xl65>', '<br>\r\n  ')}`,
    ],
    'Google, without a last line break': [
      text(quoted, '\n'),
      `<google-sheets-html-origin>${html('<td style="">', '<br/>')}`,
    ],
    'LibreOffice, without quotes': [`${text('two\n"lines"', '\n')}\n`, html('\n\t\t<td align="left">', '<br>', '<br>')],
    'plain text only': [text(quoted, '\n'), ''],
  };
  for (const [name, format] of Object.entries(formats)) assert.deepEqual(pastedCells(...format), cells, name);
});

test('numbers are right-aligned, and cells keep their links', () => {
  const html = '<table><tr><th>Site<th>Sum<tr><td><a href="https://example.com">Denver</a><td>8,50 €</table>';
  assert.equal(
    tableOf('Site\tSum\nDenver\t8,50 €', html),
    '| Site | Sum |\n| --- | --: |\n| [Denver](https://example.com) | 8,50 € |',
  );
});

test('pasted text that is not exactly one table is left unchanged', () => {
  const table = '<table><tr><td>a<td>b<tr><td>c<td>d</table>';
  for (const text of ['one cell\n', 'one\trow\n', 'Look:\na\tb\nc\td']) assert.equal(tableOf(text, table), undefined);
  assert.equal(tableOf('\tif a:\n\treturn', ''), undefined);
});
