//! The descriptors of all of Hansard's messages, for code that uses reflection.

use std::sync::LazyLock;

use prost::Message;
use prost_reflect::{DescriptorPool, MessageDescriptor, MethodDescriptor};
use prost_types::FileDescriptorSet;

/// A `FileDescriptorSet` of every `.proto` file and its imports, `google/rpc` and the well-known types included. gRPC
/// reflection serves it too.
pub const FILE_DESCRIPTOR_SET: &[u8] = include_bytes!(concat!(env!("OUT_DIR"), "/descriptors.bin"));

static POOL: LazyLock<DescriptorPool> =
    LazyLock::new(|| DescriptorPool::decode(FILE_DESCRIPTOR_SET).expect("the build script writes valid descriptors"));

/// Returns the descriptor pool, which is built on first use (in about a millisecond).
pub fn pool() -> &'static DescriptorPool {
    &POOL
}

/// Returns an encoded `FileDescriptorSet` of the public API and its imports, without cluster-internal files or
/// comments.
pub fn public() -> Vec<u8> {
    let mut set = FileDescriptorSet::decode(FILE_DESCRIPTOR_SET).expect("the build script writes valid descriptors");
    set.file.retain(|file| !file.package().starts_with("hansard.cluster"));
    set.encode_to_vec()
}

/// Looks up a message by its full name, such as `hansard.v1.Room`.
pub fn message(full_name: &str) -> Option<MessageDescriptor> {
    POOL.get_message_by_name(full_name)
}

/// Looks up a method by its gRPC path, such as `hansard.v1.RoomService/CreateRoom`. A leading slash is optional.
pub fn method(path: &str) -> Option<MethodDescriptor> {
    let (service, name) = path.strip_prefix('/').unwrap_or(path).split_once('/')?;
    let service = POOL.get_service_by_name(service)?;
    service.methods().find(|method| method.name() == name)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pool_contains_all_types_needed_for_json() {
        for name in [
            "hansard.v1.ConnectRequest",
            "hansard.cluster.v1.LinkRequest",
            "google.rpc.Status",
            "google.rpc.ErrorInfo",
            "google.rpc.RetryInfo",
            "google.protobuf.Any",
            "google.protobuf.Timestamp",
            "google.protobuf.Duration",
        ] {
            assert!(message(name).is_some(), "{name}");
        }
    }

    #[test]
    fn public_descriptors_are_self_contained_without_cluster_types() {
        let public = DescriptorPool::decode(&public()[..]).expect("all imports are included");
        assert!(public.get_service_by_name("hansard.v1.SessionService").is_some());
        assert!(public.get_message_by_name("hansard.cluster.v1.LinkRequest").is_none());
    }

    #[test]
    fn finds_methods_by_path() {
        let found = method("hansard.v1.RoomService/CreateRoom").unwrap();
        assert_eq!(found.input().full_name(), "hansard.v1.CreateRoomRequest");
        assert_eq!(found.output().full_name(), "hansard.v1.CreateRoomResponse");
        assert!(method("/hansard.v1.RoomService/CreateRoom").is_some());
        for unknown in ["", "/", "CreateRoom", "hansard.v1.RoomService/Nothing", "no.Service/CreateRoom"] {
            assert!(method(unknown).is_none(), "{unknown}");
        }
    }
}
