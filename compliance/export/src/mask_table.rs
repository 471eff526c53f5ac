//! Parses the CSV table of passages to mask. Every filled cell is either used or refused, because an ignored cell may
//! be the rest of a passage, which the export would then disclose.

use std::mem::take;

const COLUMNS: [&str; 6] = ["room", "seq", "passage", "file", "person", "ground"];
const REQUIRED: [&str; 3] = ["room", "seq", "ground"];
const EXPECTED: &str = "the columns are room, seq and ground, and optionally passage, file and person";

pub(crate) const SEPARATORS: [char; 3] = [',', ';', '\t'];

/// A row's cells, without surrounding white space.
pub(crate) struct Row {
    /// The row number in the file, counting from 1.
    pub(crate) number: usize,
    pub(crate) room: String,
    pub(crate) seq: String,
    pub(crate) passage: String,
    pub(crate) file: String,
    pub(crate) person: String,
    pub(crate) ground: String,
}

/// Returns the filled rows below the header, or an error that names the row to correct.
pub(crate) fn parse(text: &str) -> Result<Vec<Row>, String> {
    let mut records = records(text)?.into_iter().zip(1_usize..).filter(|(cells, _)| !is_blank(cells));
    let (header, first) = records.next().unwrap_or((Vec::new(), 1));
    let names: Vec<String> = header.iter().map(|name| name.to_lowercase()).collect();
    for column in COLUMNS {
        match names.iter().filter(|name| *name == column).count() {
            0 if REQUIRED.contains(&column) => {
                return Err(format!("row {first}: the column `{column}` is missing from {header:?}; {EXPECTED}"));
            }
            0 | 1 => {}
            _ => return Err(format!("row {first}: the column `{column}` is repeated; use one row for each passage")),
        }
    }
    let mut rows = Vec::new();
    for (cells, number) in records {
        let mut values: [String; 6] = Default::default();
        for (index, cell) in cells.into_iter().enumerate().filter(|(_, cell)| !cell.is_empty()) {
            let name = names.get(index).map_or("", String::as_str);
            match COLUMNS.iter().position(|column| *column == name) {
                Some(column) => values[column] = cell,
                None if name.is_empty() => {
                    return Err(format!(
                        "row {number}: the cell {cell:?} has no column; if the passage contains a comma, semicolon \
                         or tab, put it in double quotes"
                    ));
                }
                None => {
                    return Err(format!(
                        "row {number}: the column {name:?} is unknown, so rename or remove it; {EXPECTED}"
                    ));
                }
            }
        }
        let [room, seq, passage, file, person, ground] = values;
        rows.push(Row { number, room, seq, passage, file, person, ground });
    }
    if rows.is_empty() {
        return Err(format!("row {}: the table lists no messages", first + 1));
    }
    Ok(rows)
}

fn is_blank(cells: &[String]) -> bool {
    cells.iter().all(String::is_empty)
}

/// Splits CSV (RFC 4180) into trimmed cells. The first separator in the text applies to all rows.
fn records(text: &str) -> Result<Vec<Vec<String>>, String> {
    let text = text.trim_start_matches('\u{feff}').replace("\r\n", "\n").replace('\r', "\n") + "\n";
    let separator = text.trim_start().chars().find(|c| SEPARATORS.contains(c)).unwrap_or(',');
    // Files written for Excel may declare the separator on a separate line.
    let declaration = format!("sep={separator}");
    let mut chars = text.strip_prefix(declaration.as_str()).unwrap_or(&text).chars().peekable();
    let (mut rows, mut row, mut cell, mut quoted) = (Vec::new(), Vec::new(), String::new(), false);
    while let Some(c) = chars.next() {
        match c {
            '"' if quoted && chars.next_if_eq(&'"').is_some() => cell.push('"'),
            '"' if quoted => quoted = false,
            '"' if cell.trim_end().is_empty() => quoted = true,
            c if !quoted && (c == separator || c == '\n') => {
                row.push(take(&mut cell).trim().to_owned());
                if c == '\n' {
                    rows.push(take(&mut row));
                }
            }
            c => cell.push(c),
        }
    }
    if quoted {
        return Err(format!("row {}: a quote is not closed", rows.len() + 1));
    }
    Ok(rows)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn mask_table_parses_alike_in_common_spreadsheet_dialects() {
        for table in [
            "Room, SEQ , Passage, Ground\nr, 4, \"a, b\" , why",
            "\n \t\nroom,seq,passage,ground,\nr,4,\"a, b\",why,,\n  \n,,,\n",
            "room\tseq\t\tpassage\tground\tcomment\r\nr\t4\t\ta, b\twhy\r\n",
            "\u{feff}sep=;\rground;room;seq;passage\rwhy;r;4;a, b\r",
        ] {
            let rows = parse(table).unwrap();
            let [row] = &rows[..] else { panic!("{table:?}") };
            assert_eq!([&row.room, &row.seq, &row.passage, &row.ground], ["r", "4", "a, b", "why"], "{table:?}");
        }
    }

    #[test]
    fn mask_table_refuses_filled_cell_without_unique_known_column() {
        for (table, expected) in [
            ("room,seq,passage,ground\nr,4,a, b,why", "row 2: the cell \"why\" has no column"),
            ("room,seq,passage,,ground\nr,4,a, b,why", "row 2: the cell \"b\" has no column"),
            ("room,seq,passage,ground,comment\nr,4,a, b,why", "row 2: the column \"comment\" is unknown"),
            ("room,seq,passage,Passage,ground\nr,4,a,b,why", "row 1: the column `passage` is repeated"),
        ] {
            let error = parse(table).err().unwrap_or_default();
            assert!(error.starts_with(expected), "{table:?}: {error}");
        }
    }
}
