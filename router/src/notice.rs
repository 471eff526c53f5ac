//! The notice that conversations are recorded. Once a notice is published, only users who have accepted it are
//! admitted.

use hansard_domain::Refusal;
use hansard_proto::cluster::v1::node_call::Call;
use hansard_proto::cluster::v1::node_reply::Outcome;
use hansard_proto::cluster::v1::{NoticeHead, ReadPeople};
use hansard_proto::convert::bytes;
use hansard_proto::rpc::Status;
use hansard_proto::status;
use hansard_router_base::directory::{Directory, NoticeStanding, Target};
use hansard_router_base::inbox::CloseOrder;
use hansard_router_base::principal::Principal;
use hansard_router_base::sessions::Sessions;
use hansard_router_base::upstream::Upstream;
use hansard_router_base::{reason, refuse};
use tonic::Code;

/// Checks that the user has accepted the notice, if there is one. Before refusing, it reads their acceptance from
/// `meta`, because the cached state may be stale.
///
/// # Errors
/// Returns `NOTICE_NOT_ACCEPTED`, with the address at which the user can accept the notice.
pub(crate) async fn check(directory: &Directory, upstream: &Upstream, who: &Principal) -> Result<(), Status> {
    let NoticeStanding::Refused(notice) = directory.notice_standing(who) else { return Ok(()) };
    let call = Call::ReadPeople(ReadPeople { people: vec![bytes(who.person)], ..ReadPeople::default() });
    let Outcome::People(page) = upstream.call(Some(who), Target::Meta, call).await? else {
        return Err(refuse::unexpected_response().into_status());
    };
    let accepted = page.people.first().map_or(0, |person| person.notice);
    if accepted < notice.version {
        return Err(unaccepted(&notice));
    }
    directory.accepted(who.person, accepted);
    Ok(())
}

/// Re-checks all open sessions against a newly published notice, and closes those that it affects.
pub(crate) fn on_published(directory: &Directory, sessions: &Sessions) {
    let judge = |who: &Principal| match directory.notice_standing(who) {
        NoticeStanding::Free => None,
        NoticeStanding::Refused(notice) => Some(CloseOrder { status: unaccepted(&notice), after: None }),
        NoticeStanding::Until(_) => {
            let text =
                "a new notice was published: reconnect with the same token, which stays valid for a grace period";
            let status = refuse::unavailable(reason::ROLE_CHANGED, text);
            Some(CloseOrder { status, after: Some(std::time::Duration::ZERO) })
        }
    };
    sessions.close_matching(judge);
}

fn unaccepted(notice: &NoticeHead) -> Status {
    let (refusal, address) = (Refusal::NoticeNotAccepted, notice.address.clone());
    let text = format!("{refusal}, at {address}");
    let metadata = [("address", address), ("version", notice.version.to_string())];
    status::with_metadata(Code::PermissionDenied, refusal.reason(), text, metadata)
}
