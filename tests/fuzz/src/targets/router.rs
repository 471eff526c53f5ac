//! Targets for a router's handling of input from clients and nodes.

use std::path::Path;

use hansard_domain::RoomId;
use hansard_proto::cluster::v1 as wire;
use hansard_proto::v1::{self, connect_request::Frame as Asked, connect_response::Frame};
use hansard_proto::{any, json, pool};
use hansard_router::fuzzing::{Calls, Conversation, RouterAction, routes, websocket_messages};
use prost::Message;

use super::client::protobuf;
use super::json::texts;
use crate::corpus::messages::samples;
use crate::property::{refused, require};
use crate::target::{Handled, Target, Verdict};

pub(super) const TARGETS: [Target; 6] = [
    Target::new("router/session", sessions, |input| session(input, false)).allowed(256 << 10, 4_096),
    Target::new("router/session-json", json_sessions, |input| session(input, true))
        .text(&["hello", "follow", "presence", "answerAt", "call", "send"])
        .allowed(256 << 10, 8_192),
    Target::new("router/websocket", websocket_streams, websocket),
    protobuf("router/call", calls, call).allowed(64 << 10, 1_024),
    protobuf("router/directory", directories, directory).allowed(64 << 10, 1_024),
    protobuf("router/page", pages, page).allowed(64 << 10, 2_048),
];

/// The maximum numbers of proposals and calls that a session may have in flight.
const MAX_IN_FLIGHT: (usize, usize) = (256, 64);

const ROOM: &str = "0123456789abcdef0123456789abcdef";

/// Each kind of RFC 6455 frame, separately and in sequence. A mask of zeros leaves a payload unchanged.
fn websocket_streams() -> Vec<Vec<u8>> {
    let frame = |first: u8, payload: &[u8]| [&[first, 0x80 | payload.len() as u8, 0, 0, 0, 0], payload].concat();
    let mut streams = vec![
        frame(0x81, "grün".as_bytes()),
        [frame(0x01, b"gr\xc3"), frame(0x89, b"there?"), frame(0x8a, b""), frame(0x80, b"\xbcn")].concat(),
        [&[0x82, 0xfe, 0, 126, 1, 2, 3, 4][..], &[7; 126]].concat(),
        frame(0x88, b"\x03\xe8bye"),
    ];
    streams.push(streams.concat());
    streams
}

/// The messages do not depend on how the stream is split, are no longer than the input, and have valid UTF-8 in texts.
fn websocket(input: &[u8]) -> Verdict {
    let unsplit = websocket_messages(input, usize::MAX);
    for at_once in [1, 7] {
        require(websocket_messages(input, at_once) == unsplit, || {
            format!("{at_once} bytes at a time are read otherwise")
        })?;
    }
    let (messages, is_violation) = unsplit;
    let bytes: usize = messages.iter().map(|(_, payload)| payload.len()).sum();
    require(bytes <= input.len(), || format!("{bytes} bytes of payload"))?;
    let is_text = |(opcode, payload): &(u8, Vec<u8>)| *opcode != 1 || str::from_utf8(payload).is_ok();
    require(messages.iter().all(is_text), || "a text is no UTF-8".to_owned())?;
    Ok(if is_violation || messages.is_empty() { Handled::Refused } else { Handled::Accepted })
}

fn hello() -> v1::ConnectRequest {
    let cursor = v1::Cursor { room: ROOM.to_owned(), after_seq: 3 };
    let hello = v1::Hello { token: "token".to_owned(), cursors: vec![cursor], agent: "fuzz".to_owned() };
    v1::ConnectRequest { frame: Some(Asked::Hello(hello)) }
}

/// Sequences of frames, each with a u16 length prefix: a hello followed by one other kind of frame, or by all of them.
fn sessions() -> Vec<Vec<u8>> {
    let frames = samples("hansard.v1.ConnectRequest");
    let framed = |frame: &[u8]| [&(frame.len() as u16).to_be_bytes()[..], frame].concat();
    let hello = framed(&hello().encode_to_vec());
    let mut all = hello.clone();
    let mut sessions = vec![hello.clone()];
    for frame in &frames[1..] {
        sessions.push([hello.clone(), framed(frame)].concat());
        all.extend(framed(frame));
    }
    sessions.push(all);
    sessions
}

/// Sequences of frames, one per line.
fn json_sessions() -> Vec<Vec<u8>> {
    let hello = json::encode(&hello()).expect("a hello has a JSON form").into_bytes();
    let others = texts("hansard.v1.ConnectRequest").into_iter().skip(1);
    others.map(|other| [hello.clone(), other].join(&b'\n')).collect()
}

/// A session has a bounded number of effects per frame, sends only encodable frames, and does nothing after it has
/// ended.
fn session(input: &[u8], json: bool) -> Verdict {
    let mut conversation = Conversation::new(json);
    let (mut proposals, mut calls, mut ended, mut welcomed) = (0, 0, false, false);
    for frame in frames(input, json) {
        let effects = conversation.handle_frame(frame);
        require(!ended || effects.is_empty(), || "the session acts after it has ended".to_owned())?;
        require(effects.len() <= 8 + frame.len() * 2, || format!("{} effects for one frame", effects.len()))?;
        for effect in effects {
            match effect {
                RouterAction::Propose => proposals += 1,
                RouterAction::Call(_) => calls += 1,
                RouterAction::Page(_) => {}
                RouterAction::Broadcast(frame) => frame.map_or(Ok(()), |frame| writable(&conversation, frame))?,
                RouterAction::Respond(frame) => {
                    welcomed |= matches!(frame.frame, Some(Frame::Welcome(_)));
                    writable(&conversation, frame)?;
                }
                RouterAction::End(frame) => {
                    ended = true;
                    frame.map_or(Ok(()), |frame| writable(&conversation, frame))?;
                }
            }
        }
        let in_flight = (proposals, calls);
        require(in_flight <= MAX_IN_FLIGHT && calls <= MAX_IN_FLIGHT.1, || format!("{in_flight:?} are under way"))?;
    }
    Ok(if welcomed && !ended { Handled::Accepted } else { Handled::Refused })
}

fn frames(input: &[u8], json: bool) -> Vec<&[u8]> {
    if json {
        return input.split(|byte| *byte == b'\n').collect();
    }
    let (mut frames, mut rest) = (vec![], input);
    while let Some((len, after)) = rest.split_first_chunk::<2>() {
        let (frame, left) = after.split_at(usize::from(u16::from_be_bytes(*len)).min(after.len()));
        frames.push(frame);
        rest = left;
    }
    frames
}

/// Checks that a frame for clients has a JSON form, and decodes to a frame of the same kind. The bytes are not
/// compared, because the order of map entries is unspecified.
fn writable(conversation: &Conversation, frame: v1::ConnectResponse) -> Result<(), String> {
    json::encode(&frame).map_err(|error| format!("{frame:?} has no JSON form: {error}"))?;
    let written = conversation.encode(frame.clone());
    let read = match std::str::from_utf8(&written).ok().map(json::decode::<v1::ConnectResponse>) {
        Some(Ok(read)) => Some(read),
        _ => v1::ConnectResponse::decode(&written[..]).ok(),
    };
    let kind = |frame: &v1::ConnectResponse| frame.frame.as_ref().map(std::mem::discriminant);
    require(read.is_some_and(|read| kind(&read) == kind(&frame)), || format!("{frame:?} is written otherwise"))
}

/// Call frames for every method of these services.
fn calls() -> Vec<Vec<u8>> {
    let services = ["RoomService", "MessageService", "PersonService", "AccountService", "ClusterService"];
    let services = services.map(|name| pool::pool().get_service_by_name(&format!("hansard.v1.{name}")).expect("ours"));
    let methods = services.iter().flat_map(|service| service.methods().map(|m| (service.full_name().to_owned(), m)));
    let calls = methods.flat_map(|(service, method)| {
        let path = format!("{service}/{}", method.name());
        let request = method.input().full_name().to_owned();
        samples(&request).into_iter().map(move |body| {
            let body = prost_types::Any { type_url: any::type_url(&request), value: body };
            v1::Call { id: 1, method: path.clone(), body: Some(body) }.encode_to_vec()
        })
    });
    calls.collect()
}

/// A call is refused with a reason, waits for a node (there is none), or returns an empty result.
fn call(input: &[u8]) -> Verdict {
    thread_local! {
        static ROUTER: Calls = Calls::new(&Path::new(env!("CARGO_MANIFEST_DIR")).join("corpus/jwks.json"));
    }
    let call = match v1::Call::decode(input) {
        Ok(call) => call,
        Err(error) => return refused(input, &error),
    };
    match ROUTER.with(|router| router.call(&call.method, call.body)) {
        None | Some(Ok(_)) => Ok(Handled::Accepted),
        Some(Err(status)) => {
            let reason = hansard_proto::status::reason_of(&status);
            require(reason.is_some(), || format!("{status:?} has no reason"))?;
            require(json::encode(&status).is_ok(), || format!("{status:?} has no JSON form"))?;
            refused(input, &status.message)
        }
    }
}

fn directories() -> Vec<Vec<u8>> {
    let place = |shard: u8| wire::ShardPlace {
        shard: vec![shard; 16].into(),
        epoch: 1,
        voters: vec![1, 2],
        ..Default::default()
    };
    let placement = wire::Placement {
        nodes: vec![],
        shards: vec![place(1), place(2)],
        slots: (0..4_096).map(|slot| slot % 2).collect(),
        moved: vec![],
    };
    let leader = wire::Leader { shard: vec![1; 16].into(), term: 3, node: 2 };
    let leaders = vec![leader];
    let complete =
        wire::Directory { revision: 1, fresh: true, placement: Some(placement), leaders, ..wire::Directory::default() };
    // Each sample is a separate input, because decoding them as one `LinkResponse` would merge them.
    samples("hansard.cluster.v1.Directory").into_iter().chain([complete.encode_to_vec()]).collect()
}

/// Rooms are routed only to shards in the placement, and merging the same update twice changes nothing.
fn directory(input: &[u8]) -> Verdict {
    let message = match wire::Directory::decode(input) {
        Ok(message) => message,
        Err(error) => return refused(input, &error),
    };
    let rooms: Vec<RoomId> = [0, 0x10, 0x80, 0xff].map(|first| RoomId::from_bytes([first; 16])).to_vec();
    let once = routes(vec![message.clone()], &rooms);
    let places = message.placement.iter().flat_map(|placement| &placement.shards);
    let known: Vec<_> = places.map(|place| place.shard.clone()).collect();
    for (shard, _) in once.iter().flatten() {
        require(known.iter().any(|known| known[..] == shard[..]), || {
            format!("{shard:?} is no shard of the placement")
        })?;
    }
    let twice = routes(vec![message.clone(), message], &rooms);
    require(once == twice, || format!("{once:?} becomes {twice:?}"))?;
    Ok(Handled::Accepted)
}

fn pages() -> Vec<Vec<u8>> {
    let entry = |seq| wire::Entry { seq, kind: 2, content: b"\x01\x02hi".to_vec().into(), ..wire::Entry::default() };
    let gap = wire::SeqGap { from_seq: 6, to_seq: 8, reason: 1 };
    let entries = vec![entry(4), entry(5), entry(9)];
    let seqs = wire::HistoryPage { from_seq: 4, to_seq: 9, head_seq: 9, ..wire::HistoryPage::default() };
    let page = wire::HistoryPage { entries, gaps: vec![gap], ..seqs };
    samples("hansard.cluster.v1.HistoryPage").into_iter().chain([page.encode_to_vec()]).collect()
}

/// Whatever a node's page contains, a follower gets consecutive seqs that start right after its cursor.
fn page(input: &[u8]) -> Verdict {
    let page = match wire::HistoryPage::decode(input) {
        Ok(page) => page,
        Err(error) => return refused(input, &error),
    };
    let mut conversation = Conversation::new(false);
    conversation.handle_frame(&hello().encode_to_vec());
    let mut cursor = 3;
    for effect in conversation.page(&page) {
        let RouterAction::Respond(v1::ConnectResponse { frame: Some(frame) }) = effect else { continue };
        let (from, to) = match &frame {
            Frame::Event(event) => (event.seq, event.seq),
            Frame::Gap(gap) => (gap.from_seq, gap.to_seq),
            _ => continue,
        };
        require(from == cursor + 1 && to >= from, || format!("{from} to {to} after {cursor}"))?;
        cursor = to;
    }
    Ok(Handled::Accepted)
}
