//! Hosts are the users who own the rooms. They create the rooms, invite the members who cannot join by themselves, and
//! read the rooms back. Each run uses new hosts, and enough of them to stay within the daily quotas. Only its two
//! members can open or read a direct message room, so the controller signs in as one of them instead.

use std::ops::Range;

use anyhow::{Context, Result, ensure};
use futures_util::{StreamExt, TryFutureExt, TryStreamExt, stream};
use hansard_client::{
    Client,
    v1::{Role, Visibility, Zone},
    wire::Issuer,
};

use super::external_users;
use crate::{
    results::Monitor,
    users::{
        checker::{Findings, Receipt, RoomAudit, RoomState},
        plan::Plan,
        protocol::{Access, TOKEN_LIFE},
    },
};

/// The maximum numbers of rooms and invitations per host. The product's quotas are 1,000 and 10,000.
const MAX_ROOMS: usize = 900;
const MAX_INVITATIONS: usize = 9_000;
/// The number of concurrent calls per host, which is a session's limit, and the number of concurrent hosts.
const CALLS: usize = 64;
const HOSTS_AT_ONCE: usize = 8;
const PAGE: i32 = 1_000;

pub(super) struct Hosts<'a> {
    plan: &'a Plan,
    access: &'a Access,
    monitor: &'a Monitor,
    /// Each host's client, with the numbers of its rooms.
    hosts: Vec<(Client, Range<u32>)>,
    /// Indexed by room number.
    pub(super) rooms: Vec<RoomState>,
}

fn invited(plan: &Plan, room: u32) -> impl Iterator<Item = u32> {
    plan.rooms.members(room).filter(move |person| !plan.group(room).direct && plan.is_invited(*person, room))
}

/// Returns the seqs of a thread's replies, in the order in which the cluster lists them.
async fn list_replies(reader: &Client, room: &str, root: u64) -> Result<Vec<u64>> {
    let (mut seqs, mut after) = (Vec::new(), root);
    loop {
        let page = reader.thread(room, root, after, 0, PAGE).await?;
        seqs.extend(page.events.iter().map(|event| event.seq));
        if page.to_seq <= after || page.to_seq >= page.head_seq {
            return Ok(seqs);
        }
        after = page.to_seq;
    }
}

/// Assigns rooms to hosts within the quotas. Returns each host's range of room numbers.
pub(super) fn assign_rooms(plan: &Plan) -> Result<Vec<Range<u32>>> {
    let (mut shares, mut invitations) = (Vec::<Range<u32>>::new(), 0);
    for room in 0..plan.rooms.count() {
        let more = invited(plan, room).count();
        ensure!(
            more <= MAX_INVITATIONS,
            "rooms {}: one room needs {more} invitations, but its owner may send only {MAX_INVITATIONS}; use smaller \
             private rooms or fewer guests",
            plan.group(room).name
        );
        invitations += more;
        match shares.last_mut().filter(|share| share.len() < MAX_ROOMS && invitations <= MAX_INVITATIONS) {
            Some(share) => share.end += 1,
            None => {
                shares.push(room..room + 1);
                invitations = more;
            }
        }
    }
    Ok(shares)
}

impl<'a> Hosts<'a> {
    /// Signs the hosts in, creates their rooms and sends the invitations.
    pub(super) async fn prepare(
        plan: &'a Plan,
        shares: Vec<Range<u32>>,
        access: &'a Access,
        run: u64,
        monitor: &'a Monitor,
    ) -> Result<Self> {
        let calls = (0..plan.rooms.count()).map(|room| 1 + invited(plan, room).count() as u64);
        monitor.begin_task("rooms and invitations", calls.sum());
        let (issuer, mut hosts) = (access.issuer()?, Vec::new());
        let token_life = TOKEN_LIFE + plan.scenario.duration.duration();
        let has_policy =
            external_users::ensure_policy(plan, access).await.context("cannot read or activate the policy")?;
        // With an active policy, only operators can invite a user who has never signed in, or set that user's zone.
        let sign = if has_policy { Issuer::operator_token } else { Issuer::token };
        for (index, share) in shares.into_iter().enumerate() {
            let token = sign(&issuer, &format!("load-host-{run:016x}-{index}"), "Load host", token_life);
            let config = access.config(0..access.routers.len(), token, plan.scenario.pace.patience.duration());
            let advice = "a room owner cannot sign in; check --issuer-key, --issuer and --audience";
            hosts.push((Client::connect(config).await.context(advice)?, share));
        }
        let this = Self { plan, access, monitor, hosts, rooms: Vec::new() };
        let create = async |host: &Client, room: u32| {
            let group = plan.group(room);
            if group.direct {
                let peer = host.resolve_person(&plan.account(plan.rooms.member(room, 1))).await?;
                let id = this.reader(host, room).await?.open_direct(&peer.id).await?.id;
                return Ok(RoomState { id, ..RoomState::default() });
            }
            let visibility = if group.private { Visibility::Private } else { Visibility::Public };
            let id = host.create_room(&format!("{}-{room}", group.name), "", visibility).await?.id;
            let invite = async |person: u32| {
                let role = if plan.is_guest(person) { Role::Guest } else { Role::Member };
                let account = host.resolve_person(&plan.account(person)).await?;
                if plan.is_external(person) && account.zone() != Zone::Outside {
                    host.set_person_zone(&account.id, Zone::Outside).await?;
                }
                host.invite(&id, &account.id, role).await.map(|_| monitor.advance(1))
            };
            stream::iter(invited(plan, room)).map(&invite).buffer_unordered(CALLS).try_collect::<()>().await?;
            Ok(RoomState { id, ..RoomState::default() })
        };
        let rooms = this.for_each_room(create).await.context("cannot create the rooms")?;
        Ok(Self { rooms, ..this })
    }

    /// Returns a client that may read the room.
    async fn reader(&self, host: &Client, room: u32) -> Result<Client> {
        let Self { plan, access, .. } = *self;
        if !plan.group(room).direct {
            return Ok(host.clone());
        }
        let token = access.issuer()?.token(&plan.account(plan.rooms.member(room, 0)), "", TOKEN_LIFE);
        let config = access.config(0..access.routers.len(), token, plan.scenario.pace.patience.duration());
        Ok(Client::connect(config).await?)
    }

    /// Fetches each room's current head seq.
    pub(super) async fn read_heads(&mut self) -> Result<()> {
        self.monitor.begin_task("rooms read", self.rooms.len() as u64);
        let read = async |host: &Client, room: u32| {
            let (reader, room) = (self.reader(host, room).await?, &self.rooms[room as usize]);
            Ok(RoomState { head: reader.room(&room.id).await?.head_seq, ..room.clone() })
        };
        self.rooms = self.for_each_room(read).await.context("cannot read the latest seqs of the rooms")?;
        Ok(())
    }

    /// Reads all events stored since [`Self::read_heads`], and compares them with each room's receipts.
    pub(super) async fn read_back(&self, receipts: &[Vec<Receipt>]) -> Result<Vec<(RoomState, Findings)>> {
        self.monitor.begin_task("rooms verified", self.rooms.len() as u64);
        let read = async |host: &Client, number: u32| {
            let (reader, room) = (self.reader(host, number).await?, &self.rooms[number as usize]);
            let (mut audit, mut after) = (RoomAudit::new(self.plan, room.clone()), room.head);
            let head = loop {
                let page = reader.history(&room.id, after, 0, PAGE).await?;
                page.events.iter().for_each(|event| audit.on_event(event));
                if page.to_seq <= after || page.to_seq >= page.head_seq {
                    break page.head_seq;
                }
                after = page.to_seq;
            };
            for root in audit.thread_roots() {
                audit.on_thread(root, &list_replies(&reader, &room.id, root).await?);
            }
            Ok(audit.finish(head, &receipts[number as usize]))
        };
        self.for_each_room(read).await.context("cannot read the rooms back")
    }

    /// Runs `work` for every room with its host's client. Returns the results in room order.
    async fn for_each_room<T>(&self, work: impl AsyncFn(&Client, u32) -> Result<T>) -> Result<Vec<T>> {
        let (work, monitor) = (&work, self.monitor);
        let of_hosts = stream::iter(&self.hosts).map(|(host, rooms)| {
            stream::iter(rooms.clone())
                .map(move |room| work(host, room).inspect_ok(move |_| monitor.advance(1)))
                .buffered(CALLS)
                .try_collect::<Vec<_>>()
        });
        of_hosts.buffered(HOSTS_AT_ONCE).try_concat().await
    }
}
