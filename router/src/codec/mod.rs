//! Encodes and decodes the frames of a session, as protobuf or ProtoJSON.

pub(crate) mod spelling;
