//! `hansard tail`: follows a room and prints its events. `history` and `thread` use the same printer.

use hansard_client::{
    Client, Item, Start,
    v1::{Event, Gap, GapReason, ReactionCount},
};
use serde_json::Value;

use super::args::{TailArgs, TailFrom};
use crate::lookup::people::NameCache;
use crate::lookup::rooms::room_id;
use crate::output::{Output, print, render};

/// The maximum number of items whose user names are fetched in one call.
const BATCH: usize = 256;

/// Prints a room's events as they arrive, until `--count` is reached or the command is interrupted.
pub(crate) async fn run(args: &TailArgs) -> anyhow::Result<()> {
    let client = args.options.connect().await?;
    let start = match args.from {
        TailFrom::Now => Start::Now,
        TailFrom::Seq(seq) => Start::After(seq.saturating_sub(1)),
    };
    let mut follow = client.follow(&room_id(&client, &args.room).await?, start)?;
    let mut printer = Printer { output: args.options.output, names: NameCache::default() };
    let mut remaining = args.count.unwrap_or(u64::MAX);
    let mut items = Vec::with_capacity(BATCH);
    while remaining > 0 && follow.next_many(&mut items, BATCH).await > 0 {
        printer.fetch_names(&client, &items).await;
        for item in items.drain(..) {
            if remaining == 0 {
                break;
            }
            remaining -= u64::from(matches!(item, Item::Event(_)));
            printer.item(follow.room(), item)?;
        }
    }
    Ok(())
}

pub(crate) struct Printer {
    pub(crate) output: Output,
    pub(crate) names: NameCache,
}

impl Printer {
    async fn fetch_names(&mut self, client: &Client, items: &[Item]) {
        let people = items.iter().filter_map(|item| match item {
            Item::Event(event) => Some([event.sender.as_str(), event.person.as_str()]),
            _ => None,
        });
        self.names.fetch(client, people.flatten()).await;
    }

    fn item(&self, room: &str, item: Item) -> anyhow::Result<()> {
        match item {
            Item::Event(event) => self.event(&event, &[]),
            Item::Gap(gap) => self.gap(&gap),
            Item::Hole { from_seq, to_seq, .. } => {
                eprintln!("error: the server skipped seqs {from_seq} to {to_seq} of room {room}; please report this");
                Ok(())
            }
            Item::Ended(error) => Err(error.into()),
            _ => Ok(()),
        }
    }

    pub(crate) fn event(&self, event: &Event, reactions: &[ReactionCount]) -> anyhow::Result<()> {
        if self.output == Output::Table {
            let (sender, person) = (self.names.label(&event.sender), self.names.label(&event.person));
            print::line(&render::event(event, sender, person))?;
            return if reactions.is_empty() { Ok(()) } else { print::line(&render::reactions(reactions)) };
        }
        let mut object = render::object(event)?;
        for always in ["sender", "text"] {
            object.entry(always).or_insert_with(|| Value::from(""));
        }
        if !reactions.is_empty() {
            let counts = reactions.iter().map(|count| Ok(Value::Object(render::object(count)?)));
            object.insert("reactions".into(), counts.collect::<anyhow::Result<_>>()?);
        }
        if let Some(name) = self.names.get(&event.sender) {
            object.insert("senderName".into(), name.into());
        }
        if let Some(name) = self.names.get(&event.person) {
            object.insert("personName".into(), name.into());
        }
        print::line(&serde_json::to_string(&object)?)
    }

    pub(crate) fn gap(&self, gap: &Gap) -> anyhow::Result<()> {
        if self.output == Output::Table {
            let reason = match gap.reason() {
                // Most of these are other members' drafts, so showing them would announce that someone is writing.
                GapReason::Withheld => return Ok(()),
                GapReason::BeforeMembership => "before you were a member",
                GapReason::Retention => "expired",
                GapReason::Erased => "erased",
                GapReason::Lost => {
                    // Most seqs in the range were never used, so printing the range would overstate the loss.
                    return print::line("-- event numbers jump here because of a restore or a failover");
                }
                GapReason::Joins => "new members",
                GapReason::Unspecified => "not shown",
            };
            let (from, to) = (gap.from_seq, gap.to_seq);
            let seqs = if from == to { from.to_string() } else { format!("{from} to {to}") };
            return print::line(&format!("-- {seqs}: {reason}"));
        }
        let mut object = render::object(gap)?;
        object.insert("kind".into(), "gap".into());
        // Add the fields that every output line has: `seq` as the reader's position, and an empty `sender` and `text`.
        object.insert("seq".into(), gap.to_seq.to_string().into());
        for absent in ["sender", "text"] {
            object.insert(absent.into(), "".into());
        }
        print::line(&serde_json::to_string(&object)?)
    }
}
