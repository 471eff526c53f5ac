//! Compresses the web client's built files in `dist/`, and generates a table of them. This script does not build the
//! client: `dist` is checked in, and may be empty.

use std::collections::BTreeSet;
use std::io::Write;
use std::path::{Path, PathBuf};
use std::{env, fs};

use brotli::enc::BrotliEncoderParams;
use flate2::{Compression, write::GzEncoder};

/// A smaller file fits in one packet even without compression. The size test in `test/run.mjs` uses the same limit.
const MIN_COMPRESSED_BYTES: usize = 600;
/// Brotli's highest quality takes 17 s per megabyte here, because build scripts are not optimised.
const BEST_QUALITY: i32 = 11;
/// Larger files never get the best quality. They belong to the PDF viewer, which loads on demand.
const MAX_BEST_QUALITY_BYTES: usize = 400_000;
/// This quality is much faster than the best, and yields 10% more bytes.
const GOOD_QUALITY: i32 = 9;
/// The quality for files that load on demand, in builds that are not for release.
const FAST_QUALITY: i32 = 2;

fn main() {
    println!("cargo::rerun-if-changed=dist");
    let dist = PathBuf::from(env::var_os("CARGO_MANIFEST_DIR").expect("set by cargo")).join("dist");
    let out = PathBuf::from(env::var_os("OUT_DIR").expect("set by cargo"));
    let mut files = BTreeSet::new();
    collect_files(&dist, "", &mut files);
    // `PROFILE` cannot tell `dist` from `local`, which optimises this crate for size.
    let is_release = env::var("OPT_LEVEL").is_ok_and(|level| level == "3");
    let service_worker = fs::read_to_string(dist.join("sw.js")).unwrap_or_default();
    let mut table = "&[\n".to_owned();
    for (index, name) in files.iter().enumerate() {
        let bytes = fs::read(dist.join(name)).expect("a file of dist can be read");
        // The first visit has a size budget in every build. The service worker lists the assets that it loads.
        let is_of_first_visit = !name.starts_with("assets/") || service_worker.contains(name);
        let (quality, level) = match is_release || is_of_first_visit {
            true if bytes.len() <= MAX_BEST_QUALITY_BYTES => (BEST_QUALITY, Compression::best()),
            true => (GOOD_QUALITY, Compression::best()),
            false => (FAST_QUALITY, Compression::fast()),
        };
        let variant = |extension: &str, compress: &dyn Fn() -> Vec<u8>| {
            if bytes.len() < MIN_COMPRESSED_BYTES {
                return "None".to_owned();
            }
            let name = format!("{index}.{extension}");
            fs::write(out.join(&name), compress()).expect("cargo's folder can be written");
            format!("Some({})", include("OUT_DIR", &name))
        };
        table += &format!(
            "    File {{ name: {name:?}, tag: \"{:032x}\", plain: {}, brotli: {}, gzip: {} }},\n",
            digest(&bytes),
            include("CARGO_MANIFEST_DIR", &format!("dist/{name}")),
            variant("br", &|| brotli(&bytes, quality)),
            variant("gz", &|| gzip(&bytes, level)),
        );
    }
    table.push(']');
    fs::write(out.join("files.rs"), table).expect("cargo's folder can be written");
}

/// Returns the expression that embeds a file. The compiler resolves the folder from an environment variable, so the
/// table stays valid if the source tree is moved.
fn include(folder_variable: &str, path: &str) -> String {
    format!("include_bytes!(concat!(env!({folder_variable:?}), \"/\", {path:?}))")
}

fn brotli(mut bytes: &[u8], quality: i32) -> Vec<u8> {
    let parameters = BrotliEncoderParams { quality, size_hint: bytes.len(), ..Default::default() };
    let mut compressed = Vec::new();
    brotli::BrotliCompress(&mut bytes, &mut compressed, &parameters).expect("memory can be written");
    compressed
}

fn gzip(bytes: &[u8], level: Compression) -> Vec<u8> {
    let mut encoder = GzEncoder::new(Vec::new(), level);
    encoder.write_all(bytes).and_then(|()| encoder.finish()).expect("memory can be written")
}

/// Recursively adds the non-hidden files in `folder`, as paths relative to `dist`.
fn collect_files(folder: &Path, prefix: &str, files: &mut BTreeSet<String>) {
    for entry in fs::read_dir(folder).into_iter().flatten() {
        let entry = entry.expect("a folder of dist can be read");
        let name = entry.file_name().into_string().expect("names in dist are UTF-8");
        if name.starts_with('.') {
            continue;
        }
        let path = format!("{prefix}{name}");
        if entry.path().is_dir() {
            collect_files(&entry.path(), &format!("{path}/"), files);
        } else {
            files.insert(path);
        }
    }
}

/// 128-bit FNV-1a. It distinguishes versions of a file and is reproducible across builds. It need not resist attacks.
fn digest(bytes: &[u8]) -> u128 {
    bytes.iter().fold(0x6c62_272e_07bb_0142_62b8_2175_6295_c58d, |hash: u128, byte| {
        (hash ^ u128::from(*byte)).wrapping_mul(0x0100_0000_0000_0000_0000_013b)
    })
}
