//! Checks that the exported `.proto` files are complete and match the router's protocol.

use std::fs;

use hansard_proto::{SOURCES, pool};
use prost::Message;
use prost_types::{FileDescriptorProto, FileDescriptorSet};

// Promise protocol-is-enough: The complete protocol definitions can be exported, and a router serves them if configured
// to.
#[test]
fn exported_protos_compile_and_match_served_descriptors() {
    let folder = tempfile::tempdir().unwrap();
    for (path, text) in SOURCES {
        let file = folder.path().join(path);
        fs::create_dir_all(file.parent().unwrap()).unwrap();
        fs::write(file, text).unwrap();
        for line in text.lines().filter_map(|line| line.strip_prefix("import \"")) {
            let import = line.trim_end_matches("\";");
            assert!(SOURCES.iter().any(|(path, _)| *path == import), "{path} imports {import}");
        }
    }
    let files = SOURCES.iter().map(|(path, _)| path);
    let mut compiled = protox::compile(files, [folder.path()]).unwrap().file;
    let mut served = FileDescriptorSet::decode(&pool::public()[..]).unwrap().file;
    let name = |file: &FileDescriptorProto| file.name().to_owned();
    for files in [&mut compiled, &mut served] {
        files.sort_by_key(name);
        files.iter_mut().for_each(|file| file.source_code_info = None);
    }
    assert_eq!(compiled.iter().map(name).collect::<Vec<_>>(), served.iter().map(name).collect::<Vec<_>>());
    for (compiled, served) in compiled.iter().zip(&served) {
        assert_eq!(compiled, served, "{}", served.name());
    }
}
