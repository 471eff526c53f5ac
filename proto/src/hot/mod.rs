//! Hand-written codecs for the few messages that occur a hundred thousand times a second, without the copies that the
//! generated code makes. They write the same bytes and read the same values as the generated code, and leave any
//! unusual encoding to it.

mod codec;
mod fields;
mod link;
mod session;

pub use codec::{BytesCodec, BytesIn};
pub use link::{ProposeCall, put_call, take_message};
pub use session::{AckFrame, SendFrame, ack, event, presence, read_ack, read_send, send};
