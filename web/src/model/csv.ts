/** A table as a file that spreadsheets open by a double click. */
export function csvOf(rows: readonly (readonly string[])[], locale: string): string {
  // Excel expects semicolons where numbers have a decimal comma.
  const separator = (0.5).toLocaleString(locale).includes(',') ? ';' : ',';
  // Without the byte order mark it does not read UTF-8.
  return `\ufeff${rows.map(row => `${row.map(cellOf).join(separator)}\r\n`).join('')}`;
}

/** People choose their own names, and none may run as a formula, even in a program that splits at another separator. */
function cellOf(text: string): string {
  return `"${text.replace(/(^|[,;\t\r\n])(?=[\s"]*[=+\-@＝＋－＠])/g, "$1'").replaceAll('"', '""')}"`;
}
