//! Validates the names of the two operators who authorise a restore.

use anyhow::Result;
use hansard_command::exit::Failure;
use hansard_domain::restored;

pub fn two_names(by: &[String]) -> Result<[String; 2]> {
    match by {
        [one, other]
            if one.trim() != other.trim() && restored::is_valid_text(one) && restored::is_valid_text(other) =>
        {
            Ok([one.trim().to_owned(), other.trim().to_owned()])
        }
        _ => Err(Failure::usage(
            "two different operators must authorise this; name both, as in --by \"Ann Smith\" --by \"Bob Jones\"",
        )
        .into()),
    }
}
