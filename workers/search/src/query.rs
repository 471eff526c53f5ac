//! Converts a search request into a query on the index.

use std::ops::Bound;

use hansard_domain::PersonId;
use hansard_domain::limits::{DEFAULT_SEARCH_PAGE, MAX_SEARCH_PAGE};
use hansard_domain::matching::without_invisible;
use hansard_proto::cluster::v1 as wire;
use hansard_proto::convert::id_of_bytes;
use hansard_proto::rpc::Status;
use hansard_proto::{reason, status};
use tantivy::Term;
use tantivy::query::{
    AllQuery, BooleanQuery, ConstScoreQuery, EmptyQuery, Occur, PhrasePrefixQuery, PhraseQuery, Query, RangeQuery,
    TermQuery, TermSetQuery,
};
use tantivy::schema::{Field, IndexRecordOption};
use tonic::Code;

use crate::documents::Fields;
use crate::find::SortKey;
use crate::tokenizer::{Part, parts};

/// The maximum number of words, per segment, to which the prefix at the end of a phrase is expanded.
const MAX_PREFIX_EXPANSIONS: u32 = 1_000;

/// The maximum number of prefix terms in one search. Each one reads all words with that prefix.
const MAX_PREFIX_TERMS: usize = 8;

/// The conditions of a search. A message must meet all of them.
#[derive(Clone, Debug, Default)]
pub struct SearchQuery {
    pub(crate) phrases: Vec<Vec<Part>>,
    pub(crate) senders: Vec<PersonId>,
    pub(crate) mentions: Vec<PersonId>,
    pub(crate) has_file: bool,
    /// The inclusive start of the time range, in Unix microseconds.
    pub(crate) from_us: i64,
    /// The exclusive end of the time range.
    pub(crate) until_us: i64,
    pub(crate) best_first: bool,
    /// Whether this is an auditor's search, which also finds scheduled texts, room names, topics, reactions and
    /// reasons.
    pub(crate) is_audit: bool,
    pub(crate) limit: usize,
    /// The sort key at which the previous page ended.
    pub(crate) after: Option<SortKey>,
}

impl SearchQuery {
    /// Parses a search request from a router.
    ///
    /// # Errors
    /// Fails if the page token or an id is invalid, or if there are too many prefix terms.
    pub fn read(search: &wire::Search) -> Result<Self, Status> {
        let people = |ids: &[bytes::Bytes]| ids.iter().map(|id| id_of_bytes("people", id)).collect::<Result<_, _>>();
        let after = match &*search.after {
            [] => None,
            token => Some(SortKey::decode(token).ok_or_else(|| {
                let why = "`page_token` must come from a previous page";
                status::with_metadata(
                    Code::InvalidArgument,
                    reason::INVALID_ARGUMENT,
                    why,
                    [("field", "page_token".to_owned())],
                )
            })?),
        };
        let mut phrases: Vec<Vec<Part>> = Vec::new();
        for phrase in search.phrases.iter().map(|phrase| parts(&without_invisible(phrase))) {
            // Skip duplicate phrases, which do not change the result.
            if !phrases.contains(&phrase) {
                phrases.push(phrase);
            }
        }
        let has_prefix = |phrase: &&Vec<Part>| phrase.last().is_some_and(|part| part.is_prefix);
        if phrases.iter().filter(has_prefix).count() > MAX_PREFIX_TERMS {
            let why = format!("`text` has more than {MAX_PREFIX_TERMS} prefix terms: replace some with complete words");
            return Err(status::with_metadata(
                Code::InvalidArgument,
                reason::INVALID_ARGUMENT,
                why,
                [("field", "text".to_owned())],
            ));
        }
        Ok(Self {
            phrases,
            senders: people(&search.senders)?,
            mentions: people(&search.mentions)?,
            has_file: search.has_file,
            from_us: search.from_us,
            until_us: if search.until_us == 0 { i64::MAX } else { search.until_us },
            best_first: search.best_first,
            is_audit: false,
            limit: if search.limit == 0 { DEFAULT_SEARCH_PAGE } else { (search.limit as usize).min(MAX_SEARCH_PAGE) },
            after,
        })
    }

    pub(crate) fn query(&self, fields: &Fields) -> Box<dyn Query> {
        let mut all: Vec<(Occur, Box<dyn Query>)> = Vec::new();
        let phrases: Vec<&Vec<Part>> = self.phrases.iter().filter(|parts| !parts.is_empty()).collect();
        if phrases.is_empty() && !self.phrases.is_empty() {
            // The text has only punctuation, which is not indexed. Match nothing instead of everything.
            return Box::new(EmptyQuery);
        }
        all.extend(phrases.into_iter().map(|parts| (Occur::Must, self.phrase_query(fields, parts))));
        for (field, people) in [(fields.sender, &self.senders), (fields.mention, &self.mentions)] {
            if !people.is_empty() {
                let ids = people.iter().map(|person| Term::from_field_bytes(field, person.as_bytes()));
                // Filters must not affect the relevance score.
                all.push((Occur::Must, Box::new(ConstScoreQuery::new(Box::new(TermSetQuery::new(ids)), 0.0))));
            }
        }
        if self.has_file {
            all.push((Occur::Must, Box::new(ConstScoreQuery::new(with_file(fields), 0.0))));
        }
        match all.len() {
            0 => Box::new(AllQuery),
            1 => all.remove(0).1,
            _ => Box::new(BooleanQuery::new(all)),
        }
    }

    /// Matches a phrase in a text or its file names. Auditors find file names only in the version that attached them.
    fn phrase_query(&self, fields: &Fields, parts: &[Part]) -> Box<dyn Query> {
        let own = phrase(fields.text, parts);
        if self.is_audit {
            return own;
        }
        Box::new(BooleanQuery::union(vec![own, phrase(fields.inherited_text, parts)]))
    }
}

pub(crate) fn with_file(fields: &Fields) -> Box<dyn Query> {
    Box::new(TermQuery::new(Term::from_field_bool(fields.has_file, true), IndexRecordOption::Basic))
}

fn phrase(text: Field, parts: &[Part]) -> Box<dyn Query> {
    let mut terms: Vec<_> = parts.iter().map(|part| (part.offset, Term::from_field_text(text, &part.word))).collect();
    let is_prefix = parts.last().is_some_and(|part| part.is_prefix);
    match (terms.len(), is_prefix) {
        (1, false) => Box::new(TermQuery::new(terms.remove(0).1, IndexRecordOption::WithFreqs)),
        (1, true) => {
            // The byte 0xff never occurs in UTF-8, so every word with this prefix sorts below `end`.
            let mut end = terms[0].1.clone();
            end.append_bytes(&[0xff]);
            Box::new(RangeQuery::new(Bound::Included(terms.remove(0).1), Bound::Excluded(end)))
        }
        (_, false) => Box::new(PhraseQuery::new_with_offset(terms)),
        (_, true) => {
            let mut query = PhrasePrefixQuery::new_with_offset(terms);
            query.set_max_expansions(MAX_PREFIX_EXPANSIONS);
            // Without a constant score, this query would use the words' rarity across all rooms.
            Box::new(ConstScoreQuery::new(Box::new(query), 1.0))
        }
    }
}
