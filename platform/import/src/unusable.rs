//! Lists the records that cannot be used, so that one run shows all of them and operators can approve their omission.

use serde::Serialize;

use crate::error::Problem;
use crate::json::Record;
use crate::model::Omitted;
use crate::omission;

/// The most reasons that are distinguished. Records with further reasons are listed together.
const MAX_REASONS: usize = 100;
/// The most places for one reason. A frequent reason therefore hides no other.
const MAX_PLACES: usize = 1_000;
const OTHER_REASONS: &str = "other reasons";

/// The records that are left out for one reason. Like an error, it contains no message text and no tokens.
#[derive(Clone, PartialEq, Eq, Debug, Serialize)]
pub struct UnusableRecords {
    pub reason: String,
    pub count: u64,
    /// The file and line of the first 1,000.
    pub places: Vec<String>,
}

/// The records that are left out, by reason.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize)]
pub struct Unusable(pub Vec<UnusableRecords>);

impl Unusable {
    pub fn count(&self) -> u64 {
        self.0.iter().map(|records| records.count).sum()
    }

    /// Counts the records as one of the reasons in `omitted`.
    pub fn add_to(&self, omitted: &mut Omitted) {
        for records in &self.0 {
            omitted.record(omission::UNUSABLE_RECORDS, records.count, records.places.first().map(String::as_str));
        }
    }

    /// Lists a record as unusable. Fails with `problem` if that concerns more than the record.
    pub(crate) fn add(&mut self, record: &Record<'_>, problem: Problem) -> Result<(), Problem> {
        let description = match problem {
            Problem::Record(description) => description,
            Problem::UnsafePath(_) => "a name or a path leads outside the export or has control characters".to_owned(),
            Problem::NotUtf8 => "the record is not valid UTF-8".to_owned(),
            problem => return Err(problem),
        };
        let (reason, offset) = description.split_at(description.find(" at byte ").unwrap_or(description.len()));
        let position = |reason: &str| self.0.iter().position(|records| records.reason == reason);
        let reason = if self.0.len() < MAX_REASONS || position(reason).is_some() { reason } else { OTHER_REASONS };
        let position = position(reason).unwrap_or(self.0.len());
        if position == self.0.len() {
            self.0.push(UnusableRecords { reason: reason.to_owned(), count: 0, places: Vec::new() });
        }
        let records = &mut self.0[position];
        records.count += 1;
        if records.places.len() < MAX_PLACES {
            records.places.push(record.place() + offset);
        }
        Ok(())
    }
}
