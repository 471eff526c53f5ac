//! A room shard with in-memory rows, for the commands' unit tests.

use crate::audit_log::event::{ContentState, EventRow};
use crate::base::ids::FileId;
use crate::base::ids::{PersonId, RequestId, RoomId, ShardId};
use crate::base::kind::Kind;
use crate::base::refusal::Refusal;
use crate::crypto::envelope::{Body, Envelope, Salt};
use crate::model::content::Content;
use crate::model::entry::{Entry, RoomEvent};
use crate::model::file::FileStates;
use crate::model::file::{File, FileKey, files_text};
use crate::model::room::{Role, Visibility};
use crate::proposal::batch::Batch;
use crate::proposal::command::{Action, Command};
use crate::proposal::outcome::Outcome;
use crate::read::{HistoryRequest, Page, history};
use crate::rules::rule_id::RuleId;
use crate::shard::Shard;
use crate::store::rows::MemRows;

pub(crate) const SHARD: ShardId = ShardId::from_bytes([0x5a; 16]);
pub(crate) const ROOM: RoomId = RoomId::from_bytes([0x10; 16]);
pub(crate) const ANN: PersonId = PersonId::from_bytes([0xa1; 16]);
pub(crate) const BOB: PersonId = PersonId::from_bytes([0xb2; 16]);
pub(crate) const CID: PersonId = PersonId::from_bytes([0xc3; 16]);

pub(crate) struct World {
    pub(crate) shard: Shard,
    pub(crate) rows: MemRows,
    pub(crate) events: Vec<RoomEvent>,
    counter: u64,
}

/// Builds a command whose request id, salt and timestamp are derived from `number`.
pub(crate) fn command(number: u64, actor: PersonId, action: Action, content: &Content) -> Command {
    let mut request = [0; 16];
    request[8..].copy_from_slice(&number.to_be_bytes());
    let mut salt = [7; 32];
    salt[..8].copy_from_slice(&number.to_be_bytes());
    let operators = matches!(action, Action::Close { .. } | Action::NameOwner { .. });
    Command {
        request: RequestId::from_bytes(request),
        actor,
        stamp_us: 1_700_000_000_000_000 + number as i64 * 10,
        level: 1,
        rule: if operators { RuleId::OperatorsOperate.number() } else { 0 },
        policy: 0,
        salt: Salt(salt),
        content: Envelope::clear(content.encode()),
        action,
        mentioned: Vec::new(),
        review: None,
    }
}

/// Builds the stored form of a message.
pub(crate) fn row(content: &Content) -> EventRow {
    EventRow {
        index: 1,
        time_us: 2,
        kind: Kind::Message,
        actor: ANN,
        request: RequestId::from_bytes([3; 16]),
        level: 1,
        rule: 3,
        person: None,
        target: None,
        role: None,
        visibility: None,
        messages: 1,
        changed_by: 0,
        state: ContentState::Shown,
        files: FileStates::default(),
        body: Body::Kept { salt: Salt([7; 32]), content: Envelope::clear(content.encode()) },
    }
}

pub(crate) fn named(name: &str) -> Content {
    Content { name: Some(name.to_owned()), ..Content::default() }
}

pub(crate) fn with_file(id: u8) -> Content {
    let file = File {
        id: FileId::from_bytes([id; 16]),
        key: FileKey([1; 32]),
        sha256: [2; 32],
        bytes: 5,
        media_type: "text/plain".to_owned(),
        name: "plan.txt".to_owned(),
    };
    Content { files: Some(files_text(&[file])), ..Content::text("the plan") }
}

impl World {
    pub(crate) fn empty() -> Self {
        let rows = MemRows::default();
        let Ok(shard) = Shard::load(SHARD, &rows);
        Self { shard, rows, events: Vec::new(), counter: 0 }
    }

    /// Creates a shard with `ROOM`, owned by Ann.
    pub(crate) fn with_room(visibility: Visibility) -> Self {
        let mut world = Self::empty();
        let create = Action::CreateRoom { room: ROOM, visibility, peer: None };
        assert_eq!(world.run(ANN, create, &named("room")), Ok(1));
        world
    }

    /// Creates a shard with a private `ROOM`, owned by Ann, which Bob joins with `role` at seq 2.
    pub(crate) fn with_bob(role: Role) -> Self {
        let mut world = Self::with_room(Visibility::Private);
        assert_eq!(world.act(ANN, Action::Invite { room: ROOM, person: BOB, role }), Ok(2));
        world
    }

    pub(crate) fn apply(&mut self, commands: Vec<Command>) -> Vec<Outcome> {
        let batch = Batch { commands };
        let Ok(applied) = self.shard.apply(&self.rows, &[&batch]);
        self.rows.commit(&applied.changes);
        self.events.extend(applied.updates.events(&[batch]));
        applied.outcomes
    }

    /// Applies one command in its own batch, and returns its seq or its refusal.
    pub(crate) fn run(&mut self, actor: PersonId, action: Action, content: &Content) -> Result<u64, Refusal> {
        self.run_at(1, actor, action, content)
    }

    /// Like [`Self::run`], at the given feature level.
    pub(crate) fn run_at(
        &mut self,
        level: u64,
        actor: PersonId,
        action: Action,
        content: &Content,
    ) -> Result<u64, Refusal> {
        self.counter += 1;
        let outcome = self.apply(vec![Command { level, ..command(self.counter, actor, action, content) }])[0];
        match outcome {
            Outcome::Committed { seq, repeated, .. } => {
                assert!(
                    !repeated || matches!(action, Action::CreateRoom { .. }),
                    "a new request is not reported as a retry"
                );
                Ok(seq)
            }
            Outcome::Refused(refusal) => Err(refusal),
        }
    }

    /// Like [`Self::run`], at feature level 3 and without content.
    pub(crate) fn act_at_level_3(&mut self, actor: PersonId, action: Action) -> Result<u64, Refusal> {
        self.run_at(3, actor, action, &Content::default())
    }

    /// Advances the timestamps of later commands, and returns the new time.
    pub(crate) fn pass_hours(&mut self, hours: u64) -> i64 {
        self.counter += hours * 360_000_000;
        command(self.counter, ANN, Action::ForgetMarks {}, &Content::default()).stamp_us
    }

    pub(crate) fn act(&mut self, actor: PersonId, action: Action) -> Result<u64, Refusal> {
        self.run(actor, action, &Content::default())
    }

    pub(crate) fn say(&mut self, actor: PersonId, text: &str) -> Result<u64, Refusal> {
        self.run(actor, Action::SendMessage { room: ROOM }, &Content::text(text))
    }

    pub(crate) fn page(&self, person: PersonId, after: u64) -> Result<Page, Refusal> {
        let request = HistoryRequest { after, before: 0, limit: 1_000, limit_bytes: 1 << 20, from_now: false };
        let Ok(page) = history(&self.rows, person, ROOM, &request);
        page
    }

    pub(crate) fn seqs(&self, person: PersonId) -> Vec<u64> {
        self.page(person, 0).map(|page| page.entries.iter().map(|e| e.seq).collect()).unwrap_or_default()
    }

    pub(crate) fn entry(&self, person: PersonId, seq: u64) -> Entry {
        self.page(person, seq - 1).expect("a page").entries.swap_remove(0)
    }

    pub(crate) fn text(&self, person: PersonId, seq: u64) -> Option<String> {
        Content::decode(&self.entry(person, seq).content).expect("content").text
    }

    /// Reloads the shard from its rows, as after a restart.
    pub(crate) fn reload(&mut self) {
        let Ok(shard) = Shard::load(SHARD, &self.rows);
        assert_eq!(shard.record_root(), self.shard.record_root());
        self.shard = shard;
    }
}
