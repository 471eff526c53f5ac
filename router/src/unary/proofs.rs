//! What exports and proofs of single entries need besides the entries, for clients without a worker's certificate.

use hansard_domain::ShardId;
use hansard_domain::limits::MAX_PAGE;
use hansard_proto::cluster::v1 as wire;
use hansard_proto::cluster::v1::node_call::Call;
use hansard_proto::cluster::v1::node_reply::Outcome;
use hansard_proto::convert::{bytes, timestamp};
use hansard_proto::fields;
use hansard_proto::v1;
use hansard_router_base::directory::Target;
use hansard_router_base::refuse::{Fault, field, too_long, wrong_answer};
use hansard_router_base::{convert, reason};

use super::Cx;

/// Hashes of one answer.
const HASHES: usize = 1_000;

pub(super) async fn hashes(
    cx: &Cx<'_>,
    asked: v1::ListRecordHashesRequest,
) -> Result<v1::ListRecordHashesResponse, Fault> {
    let unknown = || field(reason::BAD_ID, "shard", "`shard` must be a shard's id; GetClusterStatus lists them");
    let shard: ShardId = asked.shard.parse().map_err(|_| unknown())?;
    if asked.subtrees.len() > HASHES {
        return Err(too_long(reason::TOO_MANY_ITEMS, "subtrees", asked.subtrees.len(), HASHES, "items"));
    }
    let of = |target: &Target| cx.edge.directory.route(*target).is_some_and(|route| route.shard == shard);
    let mut targets = std::iter::once(Target::Meta).chain((0..cx.edge.directory.shards()).map(Target::Ordinal));
    let target = targets.find(of).ok_or_else(unknown)?;
    let (heights, indexes) = asked.subtrees.iter().map(|at| (at.height, at.index)).unzip();
    match cx.ask(target, Call::ReadHashes(wire::ReadHashes { heights, indexes })).await? {
        Outcome::Hashes(found) => Ok(v1::ListRecordHashesResponse { hashes: found.hashes }),
        _ => Err(wrong_answer()),
    }
}

/// The entry of the cluster's own record at which a page begins.
fn index_of(token: &str) -> Result<u64, Fault> {
    let wrong = |_| Fault::from(fields::bad_page_token());
    if token.is_empty() { Ok(0) } else { token.parse().map_err(wrong) }
}

fn token_of(index: u64) -> String {
    if index == 0 { String::new() } else { index.to_string() }
}

pub(super) async fn signers(cx: &Cx<'_>, asked: v1::ListSignersRequest) -> Result<v1::ListSignersResponse, Fault> {
    let from = index_of(&asked.page_token)?;
    match cx.ask(Target::Meta, Call::ReadSigners(wire::ReadSigners { from })).await? {
        Outcome::RecordEntries(found) => {
            Ok(v1::ListSignersResponse { entries: found.entries, next_page_token: token_of(found.next) })
        }
        _ => Err(wrong_answer()),
    }
}

pub(super) async fn names(cx: &Cx<'_>, asked: v1::ListNamesRequest) -> Result<v1::ListNamesResponse, Fault> {
    if asked.people.len() > MAX_PAGE {
        return Err(too_long(reason::TOO_MANY_ITEMS, "people", asked.people.len(), MAX_PAGE, "items"));
    }
    let people = asked.people.iter().map(|id| fields::person("people", id).map(bytes)).collect::<Result<_, _>>()?;
    let wanted = wire::ReadNames { people, from: index_of(&asked.page_token)? };
    let Outcome::Names(page) = cx.ask(Target::Meta, Call::ReadNames(wanted)).await? else { return Err(wrong_answer()) };
    let change = |wire::GivenName { person, name, time_us }| v1::NameChange {
        person: convert::person_text(&person),
        name,
        time: Some(timestamp(time_us)),
    };
    Ok(v1::ListNamesResponse {
        names: page.names.into_iter().map(change).collect(),
        next_page_token: token_of(page.next),
    })
}
