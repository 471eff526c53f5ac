//! Checks that `src/gen` matches the `.proto` files. `make gen` regenerates it by running this test with
//! `HANSARD_GEN=1`.

use std::{fs, path::Path};

use prost::Message;

const FILES: &[&str] = &[
    "hansard/v1/session.proto",
    "hansard/v1/trunk.proto",
    "hansard/v1/event.proto",
    "hansard/v1/room.proto",
    "hansard/v1/message.proto",
    "hansard/v1/person.proto",
    "hansard/v1/account.proto",
    "hansard/v1/search.proto",
    "hansard/v1/policy.proto",
    "hansard/v1/cluster.proto",
    "hansard/v1/audit.proto",
    "hansard/v1/operator.proto",
    "hansard/cluster/v1/peer.proto",
    "hansard/cluster/v1/edge.proto",
    "hansard/cluster/v1/record.proto",
    "hansard/cluster/v1/backup.proto",
    "google/rpc/error_details.proto",
];

/// Generates the `Unary` impls, which link each public unary request to its response type and path.
fn unary_methods(set: &prost_types::FileDescriptorSet) -> String {
    let mut code = "// This file is @generated from the .proto files.\n".to_owned();
    for service in set.file.iter().filter(|file| file.package() == "hansard.v1").flat_map(|file| &file.service) {
        for method in service.method.iter().filter(|method| !method.client_streaming()) {
            let (service, name) = (service.name(), method.name());
            code += &format!("impl Unary for v1::{name}Request {{\n    type Response = v1::{name}Response;\n");
            code += &format!("    const PATH: &'static str = \"hansard.v1.{service}/{name}\";\n}}\n");
        }
    }
    code
}

// Promise rolling-upgrades.
#[test]
fn generated_code_is_up_to_date() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR"));
    let fresh = tempfile::tempdir().unwrap();
    let set = protox::Compiler::new([root.join("proto")])
        .unwrap()
        .include_imports(true)
        .include_source_info(true)
        .open_files(FILES)
        .unwrap()
        .file_descriptor_set();
    let mut config = tonic_prost_build::Config::new();
    config.bytes(["."]).enable_type_names();
    tonic_prost_build::configure()
        .out_dir(fresh.path())
        .emit_rerun_if_changed(false)
        .build_transport(false)
        .compile_fds_with_config(set.clone(), config)
        .unwrap();
    fs::write(fresh.path().join("unary.rs"), unary_methods(&set)).unwrap();
    let mut bare = set;
    for file in &mut bare.file {
        file.source_code_info = None;
    }
    fs::write(fresh.path().join("descriptors.bin"), bare.encode_to_vec()).unwrap();

    let committed = root.join("src/gen");
    let write = std::env::var_os("HANSARD_GEN").is_some();
    for entry in fs::read_dir(fresh.path()).unwrap() {
        let entry = entry.unwrap();
        let new = fs::read(entry.path()).unwrap();
        let old = committed.join(entry.file_name());
        if write {
            fs::write(&old, &new).unwrap();
        }
        assert!(
            fs::read(&old).ok().as_deref() == Some(&new[..]),
            "{} does not match the .proto files; run `make gen`",
            old.display()
        );
    }
}
