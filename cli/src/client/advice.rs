//! Hints that are printed below an error and suggest what to do about it.

use hansard_client::ClientError;
use hansard_domain::Refusal;
use hansard_proto::reason;

/// Marks an error as coming from `people lock`, so that [`advice`] can give a specific hint.
#[derive(Debug, thiserror::Error)]
#[error("deactivating the account")]
pub(super) struct Deactivation;

/// Marks an error as coming from `cluster failover`.
#[derive(Debug, thiserror::Error)]
#[error("requesting the failover")]
pub(super) struct Failover;

/// Marks a reused request id as coming from `hook create` or `hook rotate`, which generate a secret in each run.
#[derive(Debug, thiserror::Error)]
#[error("an earlier run with this request id has reached the cluster, and its secret cannot be shown again")]
pub(super) struct NewSecret;

/// Marks a refusal as coming from the rotation of an incoming webhook.
#[derive(Debug, thiserror::Error)]
#[error("only the room owner who created an incoming webhook can rotate it")]
pub(super) struct CreatorOnly;

pub(crate) fn advice(error: &anyhow::Error) -> Option<&'static str> {
    if error.is::<CreatorOnly>() {
        return Some("any room owner can revoke the webhook, and create another");
    }
    if error.is::<NewSecret>() {
        return Some("if `hansard hook list` shows the webhook, run `hansard hook rotate` without --request-id");
    }
    let (is_deactivation, is_failover) = (error.is::<Deactivation>(), error.is::<Failover>());
    let error = error.downcast_ref::<ClientError>()?;
    Some(match error {
        _ if is_deactivation && error.reason() == Some(reason::OFFICE_ALONE) => {
            "to block the user in this office now, use `hansard operator cut` or `hansard token revoke`"
        }
        _ if is_failover && error.reason() == Some(reason::OFFICE_ALONE) => {
            "this router cannot reach the majority of `meta`: use another office's router or, if that majority is \
             destroyed, `hansard recover`"
        }
        ClientError::Unreachable(_) => {
            "check that the router is running, and that --router (or HANSARD_ROUTER) names its gRPC port, not its web port"
        }
        ClientError::Unknown { request_id: Some(_), detail } if detail.reason == reason::OFFICE_ALONE => {
            "retry with --request-id and this id when the WAN link is restored, or continue \
             in a local room with `hansard room branch ROOM`"
        }
        ClientError::Unknown { request_id: Some(_), .. } => {
            "retry the command with --request-id and this id; it takes effect at most once"
        }
        ClientError::Unknown { .. } => "it is safe to retry the command",
        _ => for_reason(error.reason()?)?,
    })
}

fn for_reason(name: &str) -> Option<&'static str> {
    if let Some(refusal) = Refusal::ALL.iter().find(|known| known.reason() == name) {
        return for_refusal(*refusal);
    }
    Some(match name {
        reason::TOKEN_EXPIRED | reason::TOKEN_REVOKED | reason::TOKEN_INVALID | reason::TOKEN_MISSING => {
            "provide a valid token with --token, HANSARD_TOKEN or HANSARD_TOKEN_FILE"
        }
        "HISTORY_UNAVAILABLE" => "the nodes cannot read the history stores: try again, or contact an operator",
        reason::STORAGE_FULL => "the cluster's disks are nearly full: contact an operator",
        reason::LEASE_OVER | reason::META_UNHEARD => "an office is isolated: see `hansard cluster status`",
        reason::NO_OFF_SITE_COPY => {
            "the office is in strict mode, and its link or its off-site replicas are down: see `hansard cluster status`"
        }
        reason::SHARDS_FORMING => "`hansard cluster status` shows what the forming shards wait for",
        reason::RESCUE_UNDER_WAY => "a forced failover is in progress: see `hansard cluster status`",
        _ => return None,
    })
}

fn for_refusal(refusal: Refusal) -> Option<&'static str> {
    Some(match refusal {
        Refusal::RoomUnknown => {
            "see `hansard room list`; private rooms are visible only to members, so you may need an invitation"
        }
        Refusal::NotMember => "join the room with `hansard room join`, or ask an owner for an invitation",
        Refusal::Removed => "an owner has to invite you again",
        Refusal::LastOwner => "make another member an owner first: `hansard room role ROOM USER owner`",
        Refusal::NotAllowed => "your role does not allow this; ask a room owner to do it or to change your role",
        Refusal::NoticeNotAccepted => {
            "read the notice with `hansard audit notice show`, and accept it with `hansard audit notice accept`"
        }
        Refusal::KeptApart | Refusal::ContactNeeded => {
            "`hansard policy explain USER` shows which rule applies and who can approve the contact"
        }
        Refusal::RoomArchived => "an owner can reopen the room with `hansard room unarchive ROOM`",
        Refusal::GroupTalkFull => "convert the group DM to a room first: `hansard room rename ROOM NAME`",
        Refusal::NotScheduled | Refusal::TooManyScheduled => "`hansard scheduled` lists your scheduled messages",
        Refusal::NotAsked => "`hansard confirmations` lists the messages awaiting your confirmation",
        Refusal::NotOperator => "use a token with the role \"operator\"",
        _ => return None,
    })
}

#[cfg(test)]
mod tests {
    use hansard_client::Detail;

    use super::*;

    #[test]
    fn common_errors_have_a_hint() {
        let refused = |reason: &str| {
            let detail = Detail { reason: reason.into(), ..Detail::default() };
            anyhow::Error::new(ClientError::Refused(Box::new(detail)))
        };
        assert!(advice(&refused("NOT_MEMBER")).unwrap().contains("room join"));
        assert!(advice(&refused("NOT_OPERATOR")).unwrap().contains("role \"operator\""));
        assert!(advice(&refused("STORAGE_FULL")).unwrap().contains("contact an operator"));
        assert!(advice(&refused("OFFICE_ALONE").context(Deactivation)).unwrap().contains("operator cut"));
        assert!(advice(&refused("OFFICE_ALONE").context(Failover)).unwrap().contains("hansard recover"));
        assert!(advice(&ClientError::Unreachable("h2 protocol error".into()).into()).unwrap().contains("gRPC port"));
        assert!(advice(&refused("SOMETHING_NEW")).is_none());
        let unknown = |request_id| ClientError::Unknown { detail: Box::default(), request_id };
        assert!(advice(&unknown(Some("ab".into())).into()).unwrap().contains("--request-id"));
        assert!(!advice(&unknown(None).into()).unwrap().contains("--request-id"));
        assert!(advice(&anyhow::anyhow!("x")).is_none());
    }
}
