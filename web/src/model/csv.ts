/** Formats rows as a CSV file that spreadsheet programs open correctly on a double click. */
export function csvOf(rows: readonly (readonly string[])[], locale: string): string {
  // Excel expects semicolons in locales that use a decimal comma.
  const separator = (0.5).toLocaleString(locale).includes(',') ? ';' : ',';
  // Excel needs the byte order mark to detect UTF-8.
  return `\ufeff${rows.map(row => `${row.map(cellOf).join(separator)}\r\n`).join('')}`;
}

/**
 * Quotes a cell and prevents formula injection through user-chosen names, whichever separator the program splits at.
 */
function cellOf(text: string): string {
  return `"${text.replace(/(^|[,;\t\r\n])(?=[\s"]*[=+\-@＝＋－＠])/g, "$1'").replaceAll('"', '""')}"`;
}
