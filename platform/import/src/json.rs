//! Splits a JSON file into records, so that only one is in memory at a time, and checks their size before parsing.

use std::io::BufRead;

use serde::de::DeserializeOwned;
use serde_json::error::Category;

use crate::container::{Container, Entry};
use crate::error::{Error, Problem};
use crate::limits::{MAX_CONTAINERS, MAX_DEPTH, MAX_RECORD_BYTES, MAX_VALUES};
use crate::text::printable;

const BYTE_ORDER_MARK: [u8; 3] = [0xef, 0xbb, 0xbf];

/// How the objects of a file are arranged.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Layout {
    Array,
    Lines,
}

/// Calls `each` with every object in a file.
pub(crate) fn read<T: DeserializeOwned>(
    container: &Container,
    entry: &Entry,
    layout: Layout,
    each: &mut dyn FnMut(T) -> Result<(), Problem>,
) -> Result<(), Error> {
    split(container, entry, layout, &mut |record| each(parse(record)?))
}

/// Calls `each` with the source of every object in a file. An error names the line on which the object starts.
pub(crate) fn split(
    container: &Container,
    entry: &Entry,
    layout: Layout,
    each: &mut dyn FnMut(&[u8]) -> Result<(), Problem>,
) -> Result<(), Error> {
    container.read(entry, &mut |reader| {
        let mut splitter = Splitter::new(layout);
        let result = splitter.run(container, reader, each);
        result.map_err(|problem| container.error_in(entry, problem).on_line(splitter.start_line))
    })
}

/// What may come next, outside a record.
#[derive(Clone, Copy, PartialEq, Eq)]
enum State {
    /// The start of the file, after this many bytes of a byte order mark.
    Start(usize),
    FirstElement,
    Element,
    Separator,
    End,
}

struct Splitter {
    layout: Layout,
    state: State,
    line: u64,
    /// The line on which the current record starts. Outside a record, it is the current line.
    start_line: u64,
    record: Vec<u8>,
    depth: usize,
    containers: usize,
    values: usize,
    is_in_string: bool,
    is_escaped: bool,
}

impl Splitter {
    fn new(layout: Layout) -> Self {
        Self {
            layout,
            state: State::Start(0),
            line: 1,
            start_line: 1,
            record: Vec::new(),
            depth: 0,
            containers: 0,
            values: 0,
            is_in_string: false,
            is_escaped: false,
        }
    }

    fn run(
        &mut self,
        container: &Container,
        reader: &mut dyn BufRead,
        each: &mut dyn FnMut(&[u8]) -> Result<(), Problem>,
    ) -> Result<(), Problem> {
        loop {
            let mut rest = reader.fill_buf().map_err(|error| container.read_problem(error))?;
            let length = rest.len();
            if length == 0 {
                let is_complete = self.depth == 0 && (self.layout == Layout::Lines || self.state == State::End);
                return if is_complete { Ok(()) } else { Err(Problem::Damaged("it ends too early".to_owned())) };
            }
            while let [byte, after @ ..] = rest {
                if self.depth == 0 && !self.starts_record(*byte)? {
                    rest = after;
                    continue;
                }
                let (part, after) = rest.split_at(self.scan(rest)?);
                Problem::check_limit(self.record.len() + part.len(), MAX_RECORD_BYTES, "bytes in one record")?;
                self.record.extend_from_slice(part);
                if self.depth == 0 {
                    each(&self.record)?;
                    self.record.clear();
                    (self.containers, self.values, self.start_line) = (0, 0, self.line);
                }
                rest = after;
            }
            reader.consume(length);
        }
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
            (Layout::Lines, _, b'{') | (_, State::FirstElement | State::Element, b'{') => State::Separator,
            (Layout::Lines, _, _) => return Err(Problem::record("each line must be a JSON object")),
            (_, State::Start(_), b'[') => State::FirstElement,
            (_, State::Separator, b',') => State::Element,
            (_, State::FirstElement | State::Separator, b']') => State::End,
            _ => return Err(Problem::record("the file must be one JSON array of objects")),
        };
        Ok(byte == b'{')
    }

    /// Returns how many of the bytes belong to the current record.
    fn scan(&mut self, bytes: &[u8]) -> Result<usize, Problem> {
        for (at, &byte) in bytes.iter().enumerate() {
            if self.is_in_string && !self.is_escaped && !matches!(byte, b'"' | b'\\' | b'\n') {
                continue;
            }
            match byte {
                b'\n' if self.layout == Layout::Lines => return Err(Problem::record("the line ends inside its JSON")),
                b'\n' => self.line += 1,
                _ if self.is_escaped => self.is_escaped = false,
                b'"' => self.is_in_string = !self.is_in_string,
                _ if self.is_in_string => self.is_escaped = byte == b'\\',
                b',' => {
                    self.values += 1;
                    Problem::check_limit(self.values, MAX_VALUES, "values in one record")?;
                }
                b'{' | b'[' => {
                    self.depth += 1;
                    self.containers += 1;
                    Problem::check_limit(self.depth, MAX_DEPTH, "levels of nesting")?;
                    Problem::check_limit(self.containers, MAX_CONTAINERS, "objects and arrays in one record")?;
                }
                b'}' | b']' => {
                    self.depth -= 1;
                    if self.depth == 0 {
                        return Ok(at + 1);
                    }
                }
                _ => {}
            }
        }
        Ok(bytes.len())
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
