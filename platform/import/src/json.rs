//! Splits a JSON file into records, so that only one is in memory at a time, and checks their size before parsing.

use std::io::BufRead;

use serde::de::DeserializeOwned;
use serde_json::error::Category;

use crate::container::{BYTE_ORDER_MARK, Container, Entry};
use crate::error::{Error, Problem};
use crate::limits::{MAX_CONTAINERS, MAX_DEPTH, MAX_RECORD_BYTES, MAX_VALUES};
use crate::text::printable;

/// The bytes at the start of a record that have its type.
const OPENING_BYTES: usize = 32;

/// How the objects of a file are arranged.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Layout {
    Array,
    Lines,
}

/// One element of an array, or one line.
pub(crate) struct Record<'a> {
    /// Only the start, if the record has a fault.
    source: &'a [u8],
    /// Why the record must not be parsed.
    fault: Option<&'a str>,
    file: &'a str,
    line: u64,
    /// The position in an array, from 1. An array may be a single line.
    number: Option<u64>,
}

impl Record<'_> {
    pub(crate) fn source(&self) -> Result<&[u8], Problem> {
        self.fault.map_or(Ok(self.source), |fault| Err(Problem::record(fault)))
    }

    pub(crate) fn parse<T: DeserializeOwned>(&self) -> Result<T, Problem> {
        parse(self.source()?)
    }

    /// Whether `text` is among the first bytes, which show the type of a record even if it cannot be parsed.
    pub(crate) fn opens_with(&self, text: &str) -> bool {
        self.source[..self.source.len().min(OPENING_BYTES)].windows(text.len()).any(|part| part == text.as_bytes())
    }

    pub(crate) fn place(&self) -> String {
        let number = self.number.map(|number| format!(", record {number}")).unwrap_or_default();
        format!("{}, line {}{number}", self.file, self.line)
    }
}

/// Calls `each` with every record in a file. An error names the line on which the record starts.
pub(crate) fn split(
    container: &Container,
    entry: &Entry,
    layout: Layout,
    each: &mut dyn FnMut(&Record<'_>) -> Result<(), Problem>,
) -> Result<(), Error> {
    container.read(entry, &mut |reader| {
        let mut splitter = Splitter::new(layout, container.printable_name(entry));
        let result = splitter.run(container, reader, each);
        result.map_err(|problem| container.error_in(entry, problem).on_line(splitter.start_line))
    })
}

/// What may come next, outside a record.
#[derive(Clone, Copy, PartialEq, Eq)]
enum State {
    /// The start of the file, after this many bytes of a byte order mark.
    Start(usize),
    /// After this many bytes of `null`, which tools that are written in Go give for an empty array.
    Null(usize),
    FirstElement,
    Element,
    Separator,
    End,
}

struct Splitter {
    layout: Layout,
    file: String,
    state: State,
    line: u64,
    /// The line on which the current record starts. Outside a record, it is the current line.
    start_line: u64,
    records: u64,
    /// Absent between records.
    scanner: Option<Scanner>,
    source: Vec<u8>,
}

impl Splitter {
    fn new(layout: Layout, file: String) -> Self {
        let state = State::Start(0);
        Self { layout, file, state, line: 1, start_line: 1, records: 0, scanner: None, source: Vec::new() }
    }

    fn run(
        &mut self,
        container: &Container,
        reader: &mut dyn BufRead,
        each: &mut dyn FnMut(&Record<'_>) -> Result<(), Problem>,
    ) -> Result<(), Problem> {
        loop {
            let mut rest = reader.fill_buf().map_err(|error| container.read_problem(error))?;
            let length = rest.len();
            if length == 0 {
                return match (self.layout, self.state, &self.scanner) {
                    (Layout::Lines, _, None) | (_, State::End | State::Null(4), None) => Ok(()),
                    (Layout::Lines, _, Some(Scanner { fault: Some(_), .. })) => self.finish_record(each),
                    _ => Err(Problem::Damaged("it ends too early".to_owned())),
                };
            }
            while let [byte, after @ ..] = rest {
                let Some(scanner) = &mut self.scanner else {
                    if self.starts_record(*byte)? {
                        self.scanner = Some(Scanner::new(self.layout, *byte));
                    } else {
                        rest = after;
                    }
                    continue;
                };
                let end = scanner.scan(self.layout, rest, &mut self.line);
                let (part, after) = rest.split_at(end.unwrap_or(rest.len()));
                scanner.check_limit(self.source.len() + part.len(), MAX_RECORD_BYTES, "bytes");
                let room = if scanner.fault.is_some() { OPENING_BYTES } else { MAX_RECORD_BYTES };
                self.source.extend_from_slice(&part[..part.len().min(room.saturating_sub(self.source.len()))]);
                if end.is_some() {
                    self.finish_record(each)?;
                }
                rest = after;
            }
            reader.consume(length);
        }
    }

    fn finish_record(&mut self, each: &mut dyn FnMut(&Record<'_>) -> Result<(), Problem>) -> Result<(), Problem> {
        self.records += 1;
        let fault = self.scanner.take().and_then(|scanner| scanner.fault);
        each(&Record {
            source: &self.source,
            fault: fault.as_deref(),
            file: &self.file,
            line: self.start_line,
            number: (self.layout == Layout::Array).then_some(self.records),
        })?;
        self.source.clear();
        self.start_line = self.line;
        Ok(())
    }

    /// Handles a byte between records.
    fn starts_record(&mut self, byte: u8) -> Result<bool, Problem> {
        self.state = match (self.layout, self.state, byte) {
            (_, State::Start(at), _) if BYTE_ORDER_MARK.get(at) == Some(&byte) => State::Start(at + 1),
            (_, State::Start(1 | 2), _) | (_, State::Start(_), 0xfe | 0xff) => return Err(Problem::NotUtf8),
            (_, state, b' ' | b'\t' | b'\r' | b'\n') => {
                self.line += u64::from(byte == b'\n');
                self.start_line = self.line;
                state
            }
            (layout, state, _)
                if layout == Layout::Lines
                    || (matches!(state, State::FirstElement | State::Element) && !b",]}".contains(&byte)) =>
            {
                self.state = State::Separator;
                return Ok(true);
            }
            (_, State::Start(_), b'[') => State::FirstElement,
            (_, State::Start(_), b'n') => State::Null(1),
            (_, State::Null(at), _) if b"null".get(at) == Some(&byte) => State::Null(at + 1),
            (_, State::Separator, b',') => State::Element,
            (_, State::FirstElement | State::Separator, b']') => State::End,
            _ => return Err(Problem::record("the file must be one JSON array of objects")),
        };
        Ok(false)
    }
}

/// Finds the end of one record.
#[derive(Default)]
struct Scanner {
    fault: Option<String>,
    depth: usize,
    containers: usize,
    values: usize,
    is_in_string: bool,
    is_escaped: bool,
}

impl Scanner {
    fn new(layout: Layout, first_byte: u8) -> Self {
        let what = if layout == Layout::Lines { "line" } else { "record" };
        Self { fault: (first_byte != b'{').then(|| format!("each {what} must be a JSON object")), ..Self::default() }
    }

    fn check_limit(&mut self, count: usize, limit: usize, unit: &str) {
        if count > limit && self.fault.is_none() {
            self.fault = Some(format!("the record has more than {limit} {unit}"));
        }
    }

    /// Returns how many of the bytes belong to the record, or `None` if it continues after them.
    fn scan(&mut self, layout: Layout, bytes: &[u8], line: &mut u64) -> Option<usize> {
        for (at, &byte) in bytes.iter().enumerate() {
            if self.is_in_string && !self.is_escaped && !matches!(byte, b'"' | b'\\' | b'\n') {
                continue;
            }
            match byte {
                b'\n' if layout == Layout::Lines => {
                    self.fault.get_or_insert_with(|| "the line ends inside its JSON".to_owned());
                    return Some(at);
                }
                b'\n' => *line += 1,
                // No part of a faulty line must pass for a record.
                _ if layout == Layout::Lines && self.fault.is_some() => {}
                _ if self.is_escaped => self.is_escaped = false,
                b'"' => self.is_in_string = !self.is_in_string,
                _ if self.is_in_string => self.is_escaped = byte == b'\\',
                b',' | b'}' | b']' if self.depth == 0 => return Some(at),
                b',' => {
                    self.values += 1;
                    self.check_limit(self.values, MAX_VALUES, "values");
                }
                b'{' | b'[' => {
                    self.depth += 1;
                    self.containers += 1;
                    self.check_limit(self.depth, MAX_DEPTH, "levels of nesting");
                    self.check_limit(self.containers, MAX_CONTAINERS, "objects and arrays");
                }
                b'}' | b']' => {
                    self.depth -= 1;
                    if self.depth == 0 {
                        return Some(at + 1);
                    }
                }
                _ => {}
            }
        }
        None
    }
}

pub(crate) fn parse<T: DeserializeOwned>(record: &[u8]) -> Result<T, Problem> {
    let record = str::from_utf8(record).map_err(|_| Problem::NotUtf8)?;
    serde_json::from_str(record)
        .or_else(|_| serde_json::from_str(&without_lone_surrogates(record)))
        .map_err(|error| describe(&error, record))
}

/// Replaces each half of a surrogate pair that stands by itself, as Slack leaves it when it truncates a string.
fn without_lone_surrogates(mut rest: &str) -> String {
    let unit = |text: &str| u16::from_str_radix(text.strip_prefix("\\u")?.get(..4)?, 16).ok();
    let mut output = String::with_capacity(rest.len());
    while let Some(at) = rest.find('\\') {
        output.push_str(&rest[..at]);
        rest = &rest[at..];
        let (length, replacement) = match unit(rest) {
            Some(0xd800..0xdc00) if matches!(unit(&rest[6..]), Some(0xdc00..0xe000)) => (12, &rest[..12]),
            Some(0xd800..0xe000) => (6, "\\ufffd"),
            _ if rest.starts_with("\\\\") => (2, &rest[..2]),
            _ => (1, &rest[..1]),
        };
        output.push_str(replacement);
        rest = &rest[length..];
    }
    output + rest
}

/// Describes a parser's error without the value that it quotes, which may be the text of a private message.
fn describe(error: &serde_json::Error, record: &str) -> Problem {
    let text = error.to_string();
    let text = text.rsplit_once(" at line ").map_or(text.as_str(), |(text, _)| text);
    let what = match text.rsplit_once(", expected ") {
        Some((_, expected)) if expected.starts_with("struct") => "a value must be an object".to_owned(),
        Some((_, expected)) => format!("a value must be {}", expected.replace("sequence", "list")),
        None if error.classify() == Category::Data => text.to_owned(),
        None => format!("the JSON is invalid ({text})"),
    };
    let lines_before = record.split_inclusive('\n').take(error.line().saturating_sub(1));
    let offset = lines_before.map(str::len).sum::<usize>() + error.column();
    Problem::Record(format!("{} at byte {offset} of the record", printable(&what)))
}
