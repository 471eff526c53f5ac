//! Blacks out passages when a collection is handed over, and puts the ground for withholding each in its place. The
//! export's lines omit them, and all other formats are derived from the lines. The record itself keeps them.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use hansard_domain::file::{files_text, is_name};
use hansard_domain::read::RecordEntry;
use hansard_domain::{Content, File, FileKey, Header, Kind, RoomId};
use unicode_normalization::char::{canonical_combining_class, decompose_canonical};

use crate::mask_table::{self, Row, SEPARATORS};

/// Bytes of a ground: it stands in names of files, too.
const LONGEST: usize = 80;

/// Places that are named where a passage stands elsewhere, too.
const NAMED: usize = 10;

/// How much of a message is blacked out.
enum Extent {
    All,
    Text(String),
    /// The file at this place.
    File(usize),
}

struct Passage {
    what: Extent,
    ground: String,
}

/// The passages to black out, by room and message.
pub struct Blackened(BTreeMap<(RoomId, u64), Vec<Passage>>);

/// What is left of an entry.
pub struct Remainder {
    pub content: Content,
    /// On what grounds the rest is kept back.
    pub grounds: Vec<String>,
}

impl Blackened {
    /// Reads a mask table in CSV for these entries.
    ///
    /// # Errors
    /// A row is invalid or does not match the entries. The message says which, and how to correct it.
    pub fn of_text(text: &str, entries: &[&RecordEntry]) -> Result<Self, String> {
        let mut found = Self(BTreeMap::new());
        for row in mask_table::parse(text)? {
            let (message, passage) = passage(&row, entries).map_err(|error| format!("row {}: {error}", row.number))?;
            found.0.entry(message).or_default().push(passage);
        }
        Ok(found)
    }

    /// What is left of an entry; none: all of it.
    pub fn left(&self, entry: &RecordEntry) -> Option<Remainder> {
        let passages = self.0.get(&message_of(&entry.header)?)?;
        let (mut content, mut grounds) = (said(entry)?, BTreeSet::new());
        for text in [&mut content.text, &mut content.reason].into_iter().flatten() {
            *text = marked(text, passages, &mut grounds);
        }
        let mut files = content.attached();
        for (file, place) in files.iter_mut().zip(1..) {
            black_out(file, place, passages, &mut grounds);
        }
        // A picture cannot be masked in part, and may show the masked passage.
        if content.picture.take().is_some() {
            grounds.extend(passages.iter().map(|passage| passage.ground.clone()));
        }
        if grounds.is_empty() {
            return None;
        }
        content.files = (!files.is_empty()).then(|| files_text(&files));
        // Whom it mentions may be what is kept back.
        (content.mentions, content.groups) = (None, None);
        Some(Remainder { content, grounds: grounds.into_iter().collect() })
    }

    /// Where else passages stand that are kept back, in whatever letters: in other messages, or among `names`.
    pub fn elsewhere<'a>(&self, entries: &[&RecordEntry], names: impl Iterator<Item = &'a str>) -> Option<String> {
        let fold = |text: &str| normalised(&text.to_lowercase()).into_iter().map(|(c, _)| c).collect::<String>();
        let texts = self.0.values().flatten().filter_map(|passage| match &passage.what {
            Extent::Text(text) => Some(fold(text)),
            _ => None,
        });
        let texts: BTreeSet<String> = texts.collect();
        let has = |said: &str| {
            let said = fold(said);
            texts.iter().any(|text| said.contains(text.as_str()))
        };
        let mut places = Vec::new();
        for entry in entries {
            let left = self.left(entry).map(|left| left.content).or_else(|| said(entry)).unwrap_or_default();
            let files = left.attached();
            if (left.typed().any(has) || files.iter().any(|file| has(&file.name)))
                && let Some((room, seq)) = entry.header.room.zip(entry.header.seq)
            {
                places.push(format!("seq {seq} of room {room}"));
            }
        }
        places.extend(names.filter(|name| has(name)).map(|name| format!("the name {name:?}")));
        let more = places.len().saturating_sub(NAMED);
        places.truncate(NAMED);
        let more = if more > 0 { format!("\n  and {more} more") } else { String::new() };
        (!places.is_empty()).then(|| format!("{}{more}", places.join("\n  ")))
    }
}

/// The message that an entry is a version of, or hides.
fn message_of(header: &Header) -> Option<(RoomId, u64)> {
    let changes = matches!(header.kind, Kind::Edit | Kind::Redaction);
    let seq = if changes { header.target } else { header.seq.filter(|_| header.kind.is_written()) };
    header.room.zip(seq)
}

/// What an entry says, if it has not gone.
fn said(entry: &RecordEntry) -> Option<Content> {
    Content::decode(&entry.content()?).ok()
}

/// What a row says, and of which message.
fn passage(row: &Row, entries: &[&RecordEntry]) -> Result<((RoomId, u64), Passage), String> {
    let Row { room, seq, passage: text, file, ground, .. } = row;
    let place: (RoomId, u64) = match (room.parse(), seq.parse()) {
        (Ok(room), Ok(seq)) => (room, seq),
        _ => return Err(format!("{room:?} and {seq:?} are not a room id and a seq: copy them from an export")),
    };
    if ground.is_empty() || ground.len() > LONGEST || ground.chars().any(char::is_control) {
        return Err(format!("`ground` must give the reason for masking, in one line of at most {LONGEST} bytes"));
    }
    let of = entries.iter().find(|entry| entry.header.room.zip(entry.header.seq) == Some(place));
    let message = of.and_then(|entry| message_of(&entry.header)).ok_or_else(|| {
        format!("the collection has no message {seq} of room {room}: see `hansard audit collection show`")
    })?;
    let mut versions =
        entries.iter().filter(|entry| message_of(&entry.header) == Some(message)).filter_map(|it| said(it));
    let what =
        match (text.as_str(), file.as_str()) {
            ("", "") => Extent::All,
            (text, "") => {
                let mut texts: Vec<String> = Vec::new();
                for version in versions {
                    texts.extend(version.attached().into_iter().map(|file| file.name));
                    texts.extend([version.text, version.reason].into_iter().flatten());
                }
                if texts.iter().all(|within| occurrences(within, text).is_empty()) {
                    return Err(format!(
                        "{text:?} was not found in message {seq} of room {room}: copy it exactly from `hansard audit \
                     versions {room} {seq}`"
                    ));
                }
                if texts.iter().any(|within| continues_with(within, text, ground)) {
                    return Err(format!(
                        "the ground {ground:?} is the text that follows the passage: put the entire passage in double \
                     quotes, and give another ground"
                    ));
                }
                Extent::Text(text.to_owned())
            }
            ("", file) => {
                let place =
                    file.parse().ok().filter(|place| versions.any(|said| (1..=said.attached().len()).contains(place)));
                Extent::File(place.ok_or_else(|| {
                    format!("message {seq} of room {room} has no file {file}: files are numbered from 1")
                })?)
            }
            _ => {
                let advice = "use a separate row for each, and put a passage that contains commas in double quotes";
                return Err(format!("both `passage` and `file` are filled: {advice}"));
            }
        };
    Ok((message, Passage { what, ground: ground.clone() }))
}

/// Whether `ground` follows `passage` after a separator, which suggests that an unquoted passage was split in two.
fn continues_with(text: &str, passage: &str, ground: &str) -> bool {
    let grounds = occurrences(text, ground);
    occurrences(text, passage).into_iter().any(|found| {
        let rest = text[found.end..].trim_start_matches(' ').strip_prefix(SEPARATORS);
        rest.is_some_and(|rest| grounds.iter().any(|next| next.start == text.len() - rest.trim_start().len()))
    })
}

/// Converts a text to Unicode NFD with LF line endings. Each character comes with its byte range in the original.
fn normalised(text: &str) -> Vec<(char, Range<usize>)> {
    let mut chars: Vec<(char, Range<usize>)> = Vec::new();
    for (at, c) in text.char_indices().filter(|(at, _)| !text[*at..].starts_with("\r\n")) {
        decompose_canonical(if c == '\r' { '\n' } else { c }, |part| chars.push((part, at..at + c.len_utf8())));
    }
    for cluster in chars.chunk_by_mut(|_, next| canonical_combining_class(next.0) != 0) {
        cluster.sort_by_key(|(c, _)| canonical_combining_class(*c));
    }
    chars
}

/// The byte ranges at which a passage occurs, regardless of Unicode normalisation and line endings.
fn occurrences(text: &str, passage: &str) -> Vec<Range<usize>> {
    let (text, passage) = (normalised(text), normalised(passage));
    let match_at = |start: usize| {
        let end = start + passage.len();
        let found = text.get(start..end).filter(|found| found.iter().zip(&passage).all(|(a, b)| a.0 == b.0))?;
        let range = found.iter().map(|(_, at)| at.start).min()?..found.iter().map(|(_, at)| at.end).max()?;
        // A match must not end inside a composed character.
        text.get(end).is_none_or(|(_, next)| next.start >= range.end).then_some(range)
    };
    (0..text.len()).filter_map(match_at).collect()
}

fn mark(grounds: &BTreeSet<&str>) -> String {
    format!("[masked: {}]", Vec::from_iter(grounds.iter().copied()).join(", "))
}

/// A text with marks in the place of what is kept back.
fn marked(text: &str, passages: &[Passage], grounds: &mut BTreeSet<String>) -> String {
    let mut found: Vec<(Range<usize>, BTreeSet<&str>)> = Vec::new();
    for Passage { what, ground } in passages {
        let places = match what {
            Extent::All if !text.is_empty() => std::iter::once(0..text.len()).collect(),
            Extent::Text(part) => occurrences(text, part),
            _ => Vec::new(),
        };
        found.extend(places.into_iter().map(|place| (place, BTreeSet::from([ground.as_str()]))));
    }
    found.sort_by_key(|(place, _)| (place.start, place.end));
    // Passages may overlap: then one mark stands for them.
    let mut marks: Vec<(Range<usize>, BTreeSet<&str>)> = Vec::new();
    for (place, why) in found {
        match marks.last_mut() {
            Some((last, all)) if place.start < last.end => {
                last.end = last.end.max(place.end);
                all.extend(why);
            }
            _ => marks.push((place, why)),
        }
    }
    let (mut out, mut at) = (String::new(), 0);
    for (place, why) in marks {
        out += &text[at..place.start];
        out += &mark(&why);
        at = place.end;
        grounds.extend(why.into_iter().map(str::to_owned));
    }
    out + &text[at..]
}

/// Takes out of a message's line what is kept back of a file. Of one that is kept back as a whole nothing is left but that it was there.
fn black_out(file: &mut File, place: usize, passages: &[Passage], grounds: &mut BTreeSet<String>) {
    let all = passages.iter().filter(|passage| match passage.what {
        Extent::All => true,
        Extent::File(at) => at == place,
        Extent::Text(_) => false,
    });
    let why: BTreeSet<&str> = all.map(|passage| passage.ground.as_str()).collect();
    if why.is_empty() {
        file.name = marked(&file.name, passages, grounds);
    } else {
        (file.key, file.sha256, file.bytes) = (FileKey::default(), [0; 32], 0);
        (file.media_type, file.name) = ("application/octet-stream".to_owned(), mark(&why));
        grounds.extend(why.into_iter().map(str::to_owned));
    }
    if !is_name(&file.name) {
        file.name = "[masked]".to_owned();
    }
}

/// Whether a message's line has nothing of a file but that it was there.
pub fn is_black(file: &File) -> bool {
    file.key == FileKey::default()
}

#[cfg(test)]
mod tests {
    use hansard_domain::{Body, ContentState, FileId, PersonId, RequestId, Salt, Sealed, ShardId};

    use super::*;

    const ROOM: RoomId = RoomId::from_bytes([5; 16]);

    fn entry(seq: u64, kind: Kind, target: Option<u64>, content: &Content) -> RecordEntry {
        let (actor, request) = (PersonId::from_bytes([3; 16]), RequestId::from_bytes([4; 16]));
        let header = Header::new(ShardId::from_bytes([1; 16]), seq, 0, kind, actor, request);
        let header = Header { room: Some(ROOM), seq: Some(seq), target, ..header };
        let body = Body::Kept { salt: Salt([0; 32]), content: Sealed::clear(content.encode()) };
        RecordEntry { header, state: ContentState::Shown, changed_by: 0, body }
    }

    fn talk() -> Vec<RecordEntry> {
        let file = |id: u8, name: &str| File {
            id: FileId::from_bytes([id; 16]),
            key: FileKey([2; 32]),
            sha256: [7; 32],
            bytes: 9,
            media_type: "text/plain".into(),
            name: name.into(),
        };
        let files = Some(files_text(&[file(1, "Ann Lee.txt"), file(2, "plan.txt")]));
        let offer = Content { files, ..Content::text("Counsel says: \"no\"; ask Ann Lee, then Ann") };
        vec![
            entry(4, Kind::Message, None, &offer),
            entry(5, Kind::Message, None, &Content::text("ANN LEE is away")),
            entry(6, Kind::Edit, Some(4), &Content::text("Ask Ann Lee")),
        ]
    }

    fn read(rows: &str) -> Result<Blackened, String> {
        let talk = talk();
        Blackened::of_text(rows, &Vec::from_iter(&talk))
    }

    fn masked(content: &Content, passage: &str) -> Content {
        let message = entry(4, Kind::Message, None, content);
        let table = format!("room,seq,passage,ground\n{ROOM},4,\"{passage}\",x");
        Blackened::of_text(&table, &[&message]).unwrap().left(&message).unwrap().content
    }

    #[test]
    fn passages_match_in_any_normalisation_and_line_ending() {
        let content = Content::text("Zo\u{eb}\nLee and Zoe\u{308}\r\nLee");
        for passage in ["Zo\u{eb}\r\nLee", "Zoe\u{308}\nLee"] {
            assert_eq!(masked(&content, passage).text.as_deref(), Some("[masked: x] and [masked: x]"));
        }
        assert!(occurrences("Zo\u{eb}", "Zoe").is_empty());
    }

    #[test]
    fn masking_removes_the_picture() {
        let content = Content { picture: Some("89504e47".to_owned()), ..Content::text("new avatar") };
        for passage in ["", "avatar"] {
            assert_eq!(masked(&content, passage).picture, None);
        }
    }

    #[test]
    fn what_is_kept_back_goes_from_all_versions_and_names_of_files() {
        let talk = talk();
        let rows = format!(
            "\u{feff}room;seq;passage;file;ground\r\n{ROOM};4;\"Counsel says: \"\"no\"\"\";;privilege\r\n{ROOM};4;Ann Lee;;third person\r\n{ROOM};6;Lee, then;;privilege\r\n{ROOM};4;;2;privilege\r\n"
        );
        let blackened = read(&rows).unwrap();
        let first = blackened.left(&talk[0]).unwrap();
        let text = "[masked: privilege]; ask [masked: privilege, third person] Ann";
        assert_eq!(
            (first.content.text.as_deref(), &first.grounds[..]),
            (Some(text), &["privilege".into(), "third person".into()][..])
        );
        let files = first.content.attached();
        assert_eq!([&files[0].name, &files[1].name], ["[masked: third person].txt", "[masked: privilege]"]);
        assert_eq!([is_black(&files[0]), is_black(&files[1])], [false, true]);
        assert_eq!(blackened.left(&talk[2]).unwrap().content.text.as_deref(), Some("Ask [masked: third person]"));
        assert!(blackened.left(&talk[1]).is_none());
        let elsewhere = blackened.elsewhere(&Vec::from_iter(&talk), ["Ann Lee", "Bob"].into_iter()).unwrap();
        assert_eq!(elsewhere, format!("seq 5 of room {ROOM}\n  the name \"Ann Lee\""));
        let all = read(&format!("room,seq,ground\n{ROOM},4,privilege")).unwrap().left(&talk[0]).unwrap().content;
        assert!(all.text.as_deref() == Some("[masked: privilege]") && all.attached().iter().all(is_black));
    }

    #[test]
    fn a_row_that_speaks_of_nothing_says_what_to_do() {
        for (rows, wrong) in [
            (String::new(), "row 1: the column `room` is missing"),
            ("room,seq,why\n".to_owned(), "row 1: the column `ground` is missing"),
            ("room,seq,ground\n".to_owned(), "row 2: the table lists no messages"),
            (format!("room,seq,ground\n{ROOM},4,"), "row 2: `ground` must give"),
            (format!("room,seq,ground\n{ROOM},four,x"), "row 2: "),
            (format!("room,seq,ground\n\n{ROOM},9,x"), "row 3: the collection has no message 9"),
            (format!("room,seq,passage,ground\n{ROOM},4,ann lee,x"), "row 2: \"ann lee\" was not found in message 4"),
            (format!("room,seq,file,ground\n{ROOM},4,3,x"), "row 2: message 4 of room"),
            (format!("room,seq,file,passage,ground\n{ROOM},4,1,Ann,x"), "row 2: both `passage` and `file`"),
            (format!("room,seq,passage,ground\n{ROOM},4,Ann Lee, then Ann"), "row 2: the ground \"then Ann\" is"),
            (format!("room,seq,passage,ground\n{ROOM},4,\"Ann,x"), "row 2: a quote is not closed"),
        ] {
            let found = read(&rows).err().unwrap_or_default();
            assert!(found.starts_with(wrong), "{rows:?}: {found}");
        }
    }
}
