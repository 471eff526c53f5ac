//! `hansard proto export`: writes the `.proto` files from which clients in other languages are generated.

use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result};
use clap::Subcommand;
use hansard_proto::{SOURCES, pool};

use crate::exit::Exit;
use crate::output::print;

/// The file name of the compiled descriptor set, for tools that cannot read `.proto` files.
const DESCRIPTORS: &str = "hansard.binpb";

#[derive(Debug, Subcommand)]
pub(crate) enum ProtoCommand {
    /// Write the client protocol's .proto files and their imports to a directory.
    ///
    /// The directory is the only include path you need, as in `protoc -I DIR --python_out=. hansard/v1/session.proto`.
    /// It also contains hansard.binpb, a compiled FileDescriptorSet for `grpcurl -protoset` and buf.
    Export {
        /// The output directory, created if missing. Existing files with the same names are overwritten.
        dir: PathBuf,
    },
}

pub(crate) fn run(command: ProtoCommand) -> Result<Exit> {
    let ProtoCommand::Export { dir } = command;
    let descriptors = pool::public();
    let sources = SOURCES.iter().map(|(path, text)| (dir.join(path), text.as_bytes()));
    let files: Vec<_> = sources.chain([(dir.join(DESCRIPTORS), &descriptors[..])]).collect();
    files.iter().try_for_each(|(file, bytes)| write(file, bytes))?;
    files.iter().try_for_each(|(file, _)| print::line(&file.display().to_string()))?;
    Ok(Exit::Ok)
}

fn write(file: &Path, bytes: &[u8]) -> Result<()> {
    let write_error = || format!("cannot write {}", file.display());
    let folder = file.parent().expect("every file is in the directory");
    fs::create_dir_all(folder).with_context(write_error)?;
    fs::write(file, bytes).with_context(write_error)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn proto_export_includes_imports_and_can_be_repeated() {
        let dir = tempfile::tempdir().unwrap();
        for _ in 0..2 {
            run(ProtoCommand::Export { dir: dir.path().join("new") }).unwrap();
        }
        let session = fs::read_to_string(dir.path().join("new/hansard/v1/session.proto")).unwrap();
        assert!(session.contains("service SessionService"));
        assert!(dir.path().join("new/google/protobuf/any.proto").exists());
        let file = dir.path().join("file");
        fs::write(&file, "x").unwrap();
        let error = run(ProtoCommand::Export { dir: file }).unwrap_err();
        assert!(format!("{error:#}").contains("cannot write"), "{error:#}");
    }
}
