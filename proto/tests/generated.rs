//! Checks that `src/gen` matches the `.proto` files. `make gen` regenerates it by running this test with
//! `HANSARD_GEN=1`.

use std::{fs, path::Path};

use hansard_proto::{SOURCES, pool::pool};
use prost::Message;

/// Returns the folder and the import path of every `.proto` file. The files in `previous` keep their order and new ones
/// follow, so that adding a file does not reorder the generated code.
fn proto_files(root: &Path, previous: &[&str]) -> Vec<(&'static str, String)> {
    let mut files = Vec::new();
    for folder in ["proto", "known"] {
        let base = root.join(folder);
        let mut pending = vec![base.clone()];
        while let Some(path) = pending.pop() {
            if path.is_dir() {
                pending.extend(fs::read_dir(path).unwrap().map(|entry| entry.unwrap().path()));
            } else if path.extension().is_some_and(|extension| extension == "proto") {
                files.push((folder, path.strip_prefix(&base).unwrap().to_str().unwrap().to_owned()));
            }
        }
    }
    files.sort();
    files.sort_by_key(|(_, path)| previous.iter().position(|known| known == path).unwrap_or(usize::MAX));
    files
}

/// Generates the value of [`SOURCES`], which embeds every file that is not internal to the cluster.
fn sources(root: &Path) -> String {
    let previous: Vec<_> = SOURCES.iter().map(|(path, _)| *path).collect();
    let mut code = "// This file is @generated from the .proto files.\n&[\n".to_owned();
    for (folder, path) in proto_files(root, &previous) {
        if !path.starts_with("hansard/cluster/") {
            code += &format!("    (\"{path}\", include_str!(\"../../{folder}/{path}\")),\n");
        }
    }
    code + "]\n"
}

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
    let previous: Vec<_> = pool().file_descriptor_protos().map(|file| file.name()).collect();
    let set = protox::Compiler::new([root.join("proto")])
        .unwrap()
        .include_imports(true)
        .include_source_info(true)
        .open_files(proto_files(root, &previous).iter().map(|(_, path)| path))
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
    fs::write(fresh.path().join("sources.rs"), sources(root)).unwrap();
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
