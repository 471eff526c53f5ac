//! Tests with containers made by the usual tools for each format: see `tests/samples/make.py`.

use super::*;

/// Loads the samples in `folder`, keyed by name. They are stored with all bits inverted, because some contain the EICAR
/// test file.
fn load_samples(folder: &str) -> BTreeMap<String, Vec<u8>> {
    let entries = std::fs::read_dir(format!("{}/tests/samples/{folder}", env!("CARGO_MANIFEST_DIR"))).unwrap();
    let read = |entry: std::fs::DirEntry| {
        let file = std::fs::read(entry.path()).unwrap().iter().map(|byte| !byte).collect();
        (entry.path().file_stem().unwrap().to_str().unwrap().to_owned(), file)
    };
    let files: BTreeMap<_, _> = entries.map(|entry| read(entry.unwrap())).collect();
    assert!(!files.is_empty());
    files
}

#[test]
fn packings_are_detected_inside_every_container() {
    let hidden = [Packing::Rar, Packing::ZipByLzma, Packing::Office, Packing::Zstandard];
    for (name, file) in load_samples("hiding") {
        assert_eq!(detect(&file), hidden, "{name}");
        assert_eq!(detect_in_chunks(&deflated(&tar(&[b"first", &file, &file])), 999), hidden, "{name} in tar in ZIP");
    }
}

#[test]
fn containers_with_ordinary_members_are_not_reported() {
    let files = load_samples("ordinary");
    for (name, file) in &files {
        assert_eq!(detect(file), [], "{name}");
    }
    let all = tar(&Vec::from_iter(files.values().map(Vec::as_slice)));
    assert_eq!(detect_in_chunks(&all, 999), []);
    let manual =
        b"A block begins with BZh91AY&SY, a cabinet with MSCF.\nContent-Transfer-Encoding: base64\n\nAnd so on.";
    assert_eq!(detect(manual), []);
}

#[test]
fn unsupported_containers_are_reported() {
    let files = load_samples("closed");
    for (name, packing) in [
        ("ar", Packing::Rare),
        ("arj", Packing::Opaque),
        ("arm64.xz", Packing::Damaged),
        ("attached.pdf", Packing::PdfAttachment),
        ("deflate64.zip", Packing::Zip),
        ("five-deep.7z", Packing::LimitExceeded),
        ("streams.tar.bz2", Packing::Bzip2Streams),
        ("two-filters.xz", Packing::Damaged),
        ("xar", Packing::Opaque),
    ] {
        assert_eq!(detect(&files[name]), [packing], "{name}");
    }
    // Change the first folder's compression method to LZX.
    let mut cabinet = load_samples("ordinary").remove("mszip.cab").unwrap();
    cabinet[42] = 3;
    assert_eq!(detect(&cabinet), [Packing::Cabinet]);
}

#[test]
fn truncated_archive_is_reported_as_damaged() {
    let files = load_samples("ordinary");
    for name in ["tar.xz", "blocks.tar.xz", "mszip.cab", "stored.cab"] {
        assert_eq!(detect(&files[name][..files[name].len() / 2]), [Packing::Damaged], "{name}");
    }
    let streams = &load_samples("closed")["streams.tar.bz2"];
    assert_eq!(detect(&streams[..streams.len() - 20]), [Packing::Bzip2Streams, Packing::Damaged]);
}

#[test]
fn memory_is_counted_and_released() {
    let files = load_samples("ordinary");
    for name in ["tar.xz", "tar.bz2", "mszip.cab", "base64.eml", "pdf"] {
        let (mut stream, mut state) = (Stream::new(StreamPath::new()), FileState::default());
        stream.feed(&files[name], &mut state);
        stream.finish(&mut state);
        assert_eq!(state.reserved_bytes, 0, "{name}");
        let mut detector = PackingDetector::new();
        detector.state.reserved_bytes = MAX_MEMORY_BYTES - 1_000;
        detector.feed(&files[name]);
        assert!(detector.finish().0.contains(Packing::LimitExceeded), "{name}");
    }
}

#[test]
fn damaged_container_does_not_panic_or_hide_later_data() {
    let rar = Packing::Rar.sample().unwrap();
    for (name, file) in load_samples("ordinary") {
        // Corrupt both ends of the file, where the headers are.
        let offsets = (0..64).chain(file.len() - 64..file.len()).step_by(3);
        for (at, change) in offsets.zip([1, 0x80, 0xff, 4].into_iter().cycle()) {
            let mut damaged = [&file[..], &rar].concat();
            damaged[at] ^= change;
            assert!(detect_in_chunks(&damaged, usize::MAX).contains(&Packing::Rar), "{name}: byte {at} by {change}");
        }
    }
}
