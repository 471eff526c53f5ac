use std::io::Write;

use flate2::write::DeflateEncoder;
use flate2::{Compression, GzBuilder};

use super::signatures::{COMPOUND_FILE, ENCRYPTED_PACKAGE, ENCRYPTED_PRESENTATION, WORKBOOK};
use super::*;
use crate::self_test::zip_archive;

mod containers;

/// Loads an archive of two short texts that was made with 7-Zip. The name is the compression method.
macro_rules! by_7zip {
    ($name:literal) => {
        include_bytes!(concat!("../../tests/samples/", $name, ".7z")).to_vec()
    };
}

fn detect_in_chunks(file: &[u8], size: usize) -> Vec<Packing> {
    let (mut packings, mut next) = (Packings::default(), Some(PackingDetector::new()));
    while let Some(mut detector) = next {
        file.chunks(size).for_each(|chunk| detector.feed(chunk));
        (packings, next) = detector.finish();
    }
    Packing::ALL.into_iter().filter(|packing| packings.contains(*packing)).collect()
}

/// Returns the packings detected in `file`, and asserts that the chunk size does not affect the result.
fn detect(file: &[u8]) -> Vec<Packing> {
    let expected = detect_in_chunks(file, usize::MAX);
    for size in [1, 7, 1_500] {
        assert_eq!(detect_in_chunks(file, size), expected, "in pieces of {size}");
    }
    expected
}

/// Builds a ZIP member as it is written to a pipe, with its length after the content.
fn streamed(method: u8, content: &[u8]) -> Vec<u8> {
    let header = [&b"PK\x03\x04\x14\0\x08\0"[..], &[method], &[0; 17], &[1, 0, 0, 0, b'a']].concat();
    [&header[..], content, b"PK\x07\x08............"].concat()
}

fn deflated(content: &[u8]) -> Vec<u8> {
    let mut packed = DeflateEncoder::new(Vec::new(), Compression::default());
    packed.write_all(content).unwrap();
    streamed(8, &packed.finish().unwrap())
}

fn gzip(content: &[u8]) -> Vec<u8> {
    let named = GzBuilder::new().filename("a.tar").extra(*b"ab\0\0").comment("mine");
    let mut packed = named.write(Vec::new(), Compression::default());
    packed.write_all(content).unwrap();
    packed.finish().unwrap()
}

fn tar(members: &[&[u8]]) -> Vec<u8> {
    let mut archive = Vec::new();
    for content in members {
        archive.extend([&[0; 257][..], b"ustar\0", &[0; 249], content].concat());
        archive.resize(archive.len().next_multiple_of(512), 0);
    }
    archive
}

fn compound(part: &[u8]) -> Vec<u8> {
    [COMPOUND_FILE, &[0; 504], part, &[0; 1_200]].concat()
}

/// Builds the start of a Word 97 document.
fn word(flags: u8) -> Vec<u8> {
    compound(&[0xec, 0xa5, 0xc1, 0, 0, 0, 9, 4, 0, 0, 0xf0, flags, 0xbf, 0])
}

fn workbook(second_record: &[u8]) -> Vec<u8> {
    compound(&[WORKBOOK, &[0; 12], second_record].concat())
}

fn samples() -> Vec<(Packing, Vec<u8>)> {
    let self_test_samples = Packing::ALL.into_iter().filter_map(|packing| Some((packing, packing.sample()?)));
    let others = [
        (Packing::Zip, streamed(98, b"by PPMd")),
        (Packing::Zip, streamed(93, b"by Zstandard")),
        (Packing::Zip, streamed(9, b"by Deflate64")),
        (Packing::Password, zip_archive("secret", b"by a password", true)),
        (Packing::Password, b"trailer << /Encrypt 5 0 R >>".to_vec()),
        (Packing::Office, compound(ENCRYPTED_PACKAGE)),
        (Packing::Office, word(0x13)),
        (Packing::Office, workbook(b"\x2f\0\x36\0")),
        (Packing::Office, compound(ENCRYPTED_PRESENTATION)),
        (Packing::Office, deflated(b"<manifest:file-entry><manifest:encryption-data manifest:checksum=")),
        (Packing::SevenZip, by_7zip!("ppmd")),
        (Packing::SevenZip, by_7zip!("bzip2")),
        (Packing::SevenZip, by_7zip!("deflate")),
        (Packing::SevenZip, by_7zip!("delta")),
        (Packing::SevenZip, by_7zip!("twice")),
        (Packing::SevenZip, by_7zip!("lzma2")[..100].to_vec()),
        (Packing::Rare, b"\x04\x22\x4d\x18 by LZ4".to_vec()),
    ];
    self_test_samples.chain(others).collect()
}

/// Returns `file` itself, and `file` nested in various containers.
fn wrapped(file: &[u8]) -> [(&'static str, Vec<u8>); 9] {
    [
        ("itself", file.to_vec()),
        ("stored", zip_archive("inner", file, false)),
        ("stored without a length", streamed(0, file)),
        ("deflated six times", (0..6).fold(file.to_vec(), |inner, _| deflated(&inner))),
        ("behind a damaged member", [streamed(8, b"\xff\xff"), deflated(file)].concat()),
        ("behind a program", [&b"MZ"[..], &[0x90; 2_000], &deflated(file)].concat()),
        ("in gzip", gzip(file)),
        ("in the second member of gzip", [gzip(b"first"), gzip(file)].concat()),
        ("in tar in gzip", gzip(&tar(&[b"first", file]))),
    ]
}

// Promise files-are-scanned.
#[test]
fn packings_are_detected_directly_and_inside_archives() {
    for (number, (packing, sample)) in samples().into_iter().enumerate() {
        for (how, file) in wrapped(&sample) {
            assert_eq!(detect(&file), [packing], "sample {number}, {how}");
        }
    }
}

#[test]
fn ordinary_files_are_not_reported_as_packed() {
    let text = "A RAR archive begins with Rar!, says the manual of mustard makers. ".repeat(50).into_bytes();
    let short = [&b""[..], b"x", b"PK\x03\x04", b"\x1f\x8b\x08\0 no archive at all", &[0; 5_000], ENCRYPTED_PACKAGE];
    let program = [seven_zip::SIGNATURE, &[1; 100]].concat();
    let others = [text, program, word(0x12), workbook(b"\xe1\0\x02\0"), by_7zip!("lzma2"), by_7zip!("bcj2")];
    for (number, sample) in short.map(<[u8]>::to_vec).into_iter().chain(others).enumerate() {
        for (how, file) in wrapped(&sample) {
            assert_eq!(detect(&file), [], "sample {number}, {how}");
        }
    }
}

#[test]
fn exceeding_depth_or_size_limit_is_reported() {
    let nested = |depth: usize| (0..depth).fold(b"text".to_vec(), |inner, _| deflated(&inner));
    assert_eq!(detect(&nested(MAX_DEPTH)), []);
    assert_eq!(detect(&nested(MAX_DEPTH + 1)), [Packing::LimitExceeded]);
    let mut detector = PackingDetector::new();
    detector.state.unpacked_bytes = MAX_UNPACKED_BYTES - 2 * CHUNK_BYTES as u64;
    detector.feed(&deflated(&vec![0; 2 * CHUNK_BYTES]));
    assert!(detector.finish().0.contains(Packing::LimitExceeded));
}

#[test]
fn damaged_7z_does_not_panic_or_hide_later_data() {
    let rar = Packing::Rar.sample().unwrap();
    for sample in [by_7zip!("bcj2"), by_7zip!("deflate"), by_7zip!("lzma2")] {
        for (at, change) in (0..sample.len()).flat_map(|at| [1, 0x80, 0xff].map(|change| (at, change))) {
            let mut damaged = sample.clone();
            damaged[at] ^= change;
            let file = [&damaged[..], &[0xff; 2_000], &rar].concat();
            assert!(detect_in_chunks(&file, usize::MAX).contains(&Packing::Rar), "byte {at} by {change}");
        }
    }
}
