//! Generates the Rust code and the descriptors from the `.proto` files. It uses protox, so a build needs no protoc.

use std::{
    env,
    error::Error,
    fs, io,
    path::{Path, PathBuf},
};

use prost::Message;
use prost_types::FileDescriptorSet;

/// The folders of the `.proto` files: Hansard's own and `google.rpc`, then the well-known types.
const FOLDERS: [&str; 2] = ["proto", "known"];

/// A `.proto` file.
struct Source {
    /// The path by which other files import it.
    import: String,
    folder: &'static str,
}

fn main() -> Result<(), Box<dyn Error>> {
    let out = PathBuf::from(env::var_os("OUT_DIR").ok_or("cargo must set OUT_DIR")?);
    let mut sources = Vec::new();
    for folder in FOLDERS {
        println!("cargo:rerun-if-changed={folder}");
        find_sources(folder, "", &mut sources)?;
    }
    sources.sort_by(|a, b| a.import.cmp(&b.import));

    let mut set = protox::Compiler::new(FOLDERS)?
        .include_imports(true)
        .include_source_info(true)
        .open_files(sources.iter().map(|source| &source.import))?
        .file_descriptor_set();
    let mut config = tonic_prost_build::Config::new();
    config.bytes(["."]).enable_type_names();
    tonic_prost_build::configure()
        .emit_rerun_if_changed(false)
        .build_transport(false)
        .compile_fds_with_config(set.clone(), config)?;
    fs::write(out.join("unary.rs"), unary_methods(&set))?;
    fs::write(out.join("sources.rs"), public_sources(&sources))?;

    for file in &mut set.file {
        file.source_code_info = None;
    }
    Ok(fs::write(out.join("descriptors.bin"), set.encode_to_vec())?)
}

/// Adds the `.proto` files in `folder` whose import paths start with `prefix`, which is empty or ends in a slash.
fn find_sources(folder: &'static str, prefix: &str, sources: &mut Vec<Source>) -> io::Result<()> {
    for entry in fs::read_dir(Path::new(folder).join(prefix))? {
        let entry = entry?;
        let import = format!("{prefix}{}", entry.file_name().display());
        if entry.path().is_dir() {
            find_sources(folder, &format!("{import}/"), sources)?;
        } else if import.ends_with(".proto") {
            sources.push(Source { import, folder });
        }
    }
    Ok(())
}

/// Generates the value of `SOURCES`, which embeds every file that is not internal to the cluster.
fn public_sources(sources: &[Source]) -> String {
    let mut code = "&[\n".to_owned();
    for Source { import, folder } in sources.iter().filter(|source| !source.import.starts_with("hansard/cluster/")) {
        let path = format!("concat!(env!(\"CARGO_MANIFEST_DIR\"), \"/{folder}/{import}\")");
        code += &format!("    (\"{import}\", include_str!({path})),\n");
    }
    code + "]\n"
}

/// Generates the `Unary` impls, which link each public unary request to its response type and path.
fn unary_methods(set: &FileDescriptorSet) -> String {
    let mut code = String::new();
    for service in set.file.iter().filter(|file| file.package() == "hansard.v1").flat_map(|file| &file.service) {
        for method in service.method.iter().filter(|method| !method.client_streaming()) {
            let (service, name) = (service.name(), method.name());
            code += &format!("impl Unary for v1::{name}Request {{\n    type Response = v1::{name}Response;\n");
            code += &format!("    const PATH: &'static str = \"hansard.v1.{service}/{name}\";\n}}\n");
        }
    }
    code
}
