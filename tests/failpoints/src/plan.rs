//! Lists the fail points to fire, their actions, and the scene that reaches each point.

use anyhow::{Result, ensure};
use clap::ValueEnum;
use hansard_failpoint::{Kind, Point};

use crate::process::Trigger;

/// A situation that makes a process reach a fail point.
#[derive(Debug, Clone, Copy, PartialEq, Eq, clap::ValueEnum)]
pub(crate) enum Scene {
    /// Three empty nodes bootstrap a cluster.
    Bootstrap,
    /// A node joins.
    Joining,
    /// Users send messages.
    Send,
    /// Users send messages, and the node leads one of their rooms.
    Lead,
    /// New users are enrolled, and the node leads `meta`.
    Enroll,
    /// Leaderships are transferred.
    HandOver,
    /// A user joins a room through the router.
    Router,
    /// A node starts after it was killed.
    Start,
    /// A node starts after it was killed while beginning a log segment.
    Rotated,
    /// A node starts after it was killed while releasing log segments.
    Leftover,
    /// A node starts with a nearly full disk.
    Full,
    /// A node returns after the others have purged the entries that it lacks.
    Behind,
    /// A node starts with a complete snapshot that is not installed yet.
    Resumed,
    /// Such a node receives a different snapshot from the one that it has.
    Replaced,
    /// A leader sends a snapshot to a node that is far behind.
    Ahead,
    /// A former leader returns with entries that no other node has.
    Overruled,
    /// A replica moves away.
    Leaving,
}

/// Returns the scene that reaches a fail point.
pub(crate) fn scene(point: Point) -> Scene {
    use Point::*;
    match point {
        BallastMake | SegmentCreate | WitnessCreate | IdentityWrite | IdentityWritten | ClusterBound | ShardCreated
        | FoundingAsked | FoundingBound | Founded | ShardBegan | LivesWrite | LifeNoted => Scene::Bootstrap,
        JoinBound => Scene::Joining,
        LogWrite | LogSync | LogSynced | WitnessWrite | WitnessSync | MarkWrite | MarkSync | SegmentRotated
        | SegmentReleased | Relocate | SegmentHeader | SegmentNamed | SegmentRetire | StateWrite | StateCommitted
        | StateFlush | StateFlushed | SnapshotBuilt | LogPurged | AppendFlushed | AppendAnswer | Applied => Scene::Send,
        RoomAnswer | LinkReply => Scene::Lead,
        MetaAnswer => Scene::Enroll,
        VoteSaved | VoteAnswer => Scene::HandOver,
        RouterAck => Scene::Router,
        TailNamed | TailSync | TailMarkSync | TailWitness | TailWitnessSync | WitnessNamed => Scene::Start,
        TailFollows => Scene::Rotated,
        LeftoverRemove => Scene::Leftover,
        BallastFree => Scene::Full,
        SnapshotChunk | SnapshotReceived | SnapshotSwitch | SnapshotSwitched | SnapshotReset | SnapshotInstalled => {
            Scene::Behind
        }
        SnapshotResume => Scene::Resumed,
        SnapshotDiscard => Scene::Replaced,
        SnapshotSend => Scene::Ahead,
        LogTruncated => Scene::Overruled,
        ShardRemoving | ShardRemoved => Scene::Leaving,
    }
}

/// Returns the actions that a fail point supports.
fn actions(point: Point) -> &'static [&'static str] {
    match point.kind() {
        Kind::Moment => &["crash"],
        Kind::Step => &["crash", "error"],
        Kind::Ack => &["crash", "delay"],
    }
}

/// Returns all triggers, or only those of the points and scenes that `only` names.
///
/// # Errors
/// Fails if a name is neither a point nor a scene.
pub(crate) fn triggers(only: &[String]) -> Result<Vec<Trigger>> {
    for name in only {
        let known = Point::ALL.iter().any(|point| is_named(*point, name));
        ensure!(known, "there is no point or scene called {name:?}");
    }
    let wanted = |point: &&Point| only.is_empty() || only.iter().any(|name| is_named(**point, name));
    let of_point = |point: Point| actions(point).iter().map(move |action| Trigger { point, action, after: 0 });
    Ok(Point::ALL.iter().filter(wanted).copied().flat_map(of_point).collect())
}

fn is_named(point: Point, name: &str) -> bool {
    point.name() == name || Scene::from_str(name, false).is_ok_and(|scene| scene == self::scene(point))
}

/// Returns the triggers of one scene, in the order of their points.
pub(crate) fn of_scene(triggers: &[Trigger], scene: Scene) -> Vec<Trigger> {
    triggers.iter().filter(|trigger| self::scene(trigger.point) == scene).copied().collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn moments_get_one_action_and_other_points_get_two() {
        let triggers = triggers(&[]).unwrap();
        for point in Point::ALL {
            let count = triggers.iter().filter(|trigger| trigger.point == *point).count();
            assert_eq!(count, if point.kind() == Kind::Moment { 1 } else { 2 }, "{}", point.name());
        }
        let only = |name: &str| super::triggers(&[name.to_owned()]);
        assert_eq!(only("log-sync").unwrap().len(), 2);
        assert!(only("start").unwrap().iter().all(|trigger| scene(trigger.point) == Scene::Start));
        assert!(only("log-think").is_err());
    }
}
