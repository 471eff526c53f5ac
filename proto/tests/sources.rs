//! Checks that the exported `.proto` files are complete and match the router's protocol.

use std::collections::BTreeSet;

use hansard_proto::{SOURCES, pool};
use prost::Message;
use prost_types::{FileDescriptorProto, FileDescriptorSet};

// Promise protocol-is-enough: The complete protocol definitions can be exported, and a router serves them if configured
// to.
#[test]
fn exported_protos_are_complete_and_match_served_descriptors() {
    // The build script compiles the descriptors from the files that it embeds, so equal names have equal contents.
    let served = FileDescriptorSet::decode(&pool::public()[..]).unwrap().file;
    let exported: BTreeSet<&str> = SOURCES.iter().map(|(path, _)| *path).collect();
    assert_eq!(exported, served.iter().map(FileDescriptorProto::name).collect());
    for file in &served {
        for import in &file.dependency {
            assert!(exported.contains(import.as_str()), "{} imports {import}", file.name());
        }
    }
}
