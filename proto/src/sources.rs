//! The source text of the `.proto` files from which clients are generated: the package `hansard.v1` and all its
//! imports.

macro_rules! sources {
    ($($folder:literal / $path:literal),* $(,)?) => {
        /// The import path and the text of each file.
        pub const SOURCES: &[(&str, &str)] = &[$(($path, include_str!(concat!("../", $folder, "/", $path)))),*];
    };
}

sources! {
    "proto" / "hansard/v1/session.proto",
    "proto" / "hansard/v1/trunk.proto",
    "proto" / "hansard/v1/event.proto",
    "proto" / "hansard/v1/room.proto",
    "proto" / "hansard/v1/message.proto",
    "proto" / "hansard/v1/schedule.proto",
    "proto" / "hansard/v1/acknowledgement.proto",
    "proto" / "hansard/v1/call.proto",
    "proto" / "hansard/v1/person.proto",
    "proto" / "hansard/v1/office.proto",
    "proto" / "hansard/v1/account.proto",
    "proto" / "hansard/v1/push.proto",
    "proto" / "hansard/v1/search.proto",
    "proto" / "hansard/v1/policy.proto",
    "proto" / "hansard/v1/cluster.proto",
    "proto" / "hansard/v1/audit.proto",
    "proto" / "hansard/v1/operator.proto",
    "proto" / "google/rpc/error_details.proto",
    "proto" / "google/rpc/status.proto",
    "known" / "google/protobuf/any.proto",
    "known" / "google/protobuf/duration.proto",
    "known" / "google/protobuf/timestamp.proto",
}
