//! Tests for accounts, starting with the first operator.

use hansard_domain::meta::identity::{
    Account, AccountAction, Attribute, Attributes, Credential, id_of_hash, password_id,
};
use hansard_domain::{PersonId, RequestId, ShardId};
use hansard_proto::{
    cluster::v1::{self as wire, node_call::Call, node_reply::Outcome},
    convert::bytes,
    rpc::Status,
    status,
};

use crate::{
    harness::Cluster,
    router::{Router, operator, principal, random_bytes},
};

pub(crate) async fn change(
    router: &Router,
    caller: Option<wire::Principal>,
    action: &AccountAction,
) -> Result<wire::MetaChanged, Status> {
    let (request_id, kind) = (bytes(RequestId::from_bytes(random_bytes())), action.kind().number().into());
    let call = Call::ChangeMeta(wire::ChangeMeta { request_id, kind, content: action.content() });
    match router.call(ShardId::META, caller, call).await? {
        Outcome::MetaChanged(done) => Ok(done),
        other => panic!("unexpected response: {other:?}"),
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn node_invitation_creates_the_first_operator_only_once() {
    let cluster = Cluster::start(1).await;
    let router = Router::new(&cluster);
    cluster.nodes[0].as_ref().unwrap().invite_operator([7; 32]).await.unwrap();
    let accept = |person, name: &str| AccountAction::AcceptInvitation {
        invitation: id_of_hash(&[7; 32]),
        person,
        attributes: Attributes::default().with(Attribute::UserName, name),
        data: "$argon2id$".into(),
    };
    let (ann, ben) = (PersonId::from_bytes([1; 16]), PersonId::from_bytes([2; 16]));
    let created = change(&router, None, &accept(ann, "ann")).await.unwrap().person.unwrap();
    let account = Account::decode(&created.account).unwrap();
    assert!(account.attributes.has(Attribute::Operator) && created.person == bytes(ann));
    let again = change(&router, None, &accept(ben, "ben")).await.unwrap_err();
    assert_eq!(status::reason_of(&again).unwrap(), "CREDENTIAL_UNKNOWN");

    let read = wire::ReadCredentials { ids: vec![bytes(password_id(ann))], ..wire::ReadCredentials::default() };
    let found = router.call(ShardId::META, None, Call::ReadCredentials(read)).await.unwrap();
    let Outcome::Credentials(page) = found else { panic!("no credentials: {found:?}") };
    assert_eq!(Credential::decode(&page.credentials[0].row).unwrap().data, "$argon2id$");

    let lock = |person| {
        let mut changes = Attributes::default();
        changes.set_flag(Attribute::Inactive, true);
        AccountAction::ChangeAccount { person, revision: 0, changes }
    };
    let refused = change(&router, principal(ben), &lock(ann)).await.unwrap_err();
    assert_eq!(status::reason_of(&refused).unwrap(), "NOT_OPERATOR");
    let refused = change(&router, operator(ben), &lock(ann)).await.unwrap_err();
    assert_eq!(status::reason_of(&refused).unwrap(), "IS_OPERATOR");
    cluster.shutdown().await;
}
