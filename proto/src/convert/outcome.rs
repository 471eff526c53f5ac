//! Converts the outcomes of commands.

use hansard_domain::Outcome;

use crate::{cluster::v1::Proposed, rpc::Status, status};

pub fn proposed(outcome: Outcome) -> Result<Proposed, Status> {
    match outcome {
        Outcome::Committed { seq, time_us, repeated } => Ok(Proposed { seq, time_us, repeated, provisional: false }),
        Outcome::Refused(refusal) => Err(status::from_refusal(refusal)),
    }
}

#[cfg(test)]
mod tests {
    use hansard_domain::Refusal;

    use super::*;

    #[test]
    fn commit_and_refusal_are_converted() {
        let committed = Outcome::Committed { seq: 3, time_us: 4, repeated: true };
        assert_eq!(proposed(committed), Ok(Proposed { seq: 3, time_us: 4, repeated: true, provisional: false }));
        let refused = proposed(Outcome::Refused(Refusal::NotMember)).unwrap_err();
        assert_eq!(status::refusal_of(&refused), Some(Refusal::NotMember));
    }
}
