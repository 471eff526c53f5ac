//! Tests with containers made by the usual tools for each format: see `tests/samples/make.py`.

use super::*;

/// Loads the samples in `folder`, keyed by name. They are stored with all bits inverted, because some contain the EICAR
/// test file.
fn made(folder: &str) -> BTreeMap<String, Vec<u8>> {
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
    for (name, file) in made("hiding") {
        assert_eq!(found(&file), hidden, "{name}");
        assert_eq!(found_in_pieces(&deflated(&tar(&[b"first", &file, &file])), 999), hidden, "{name} in tar in ZIP");
    }
}

#[test]
fn containers_with_ordinary_members_have_no_packing() {
    let files = made("ordinary");
    for (name, file) in &files {
        assert_eq!(found(file), [], "{name}");
    }
    let all = tar(&Vec::from_iter(files.values().map(Vec::as_slice)));
    assert_eq!(found_in_pieces(&all, 999), []);
    let manual =
        b"A block begins with BZh91AY&SY, a cabinet with MSCF.\nContent-Transfer-Encoding: base64\n\nAnd so on.";
    assert_eq!(found(manual), []);
}

#[test]
fn unsupported_containers_are_reported() {
    let files = made("closed");
    for (name, packing) in [
        ("ar", Packing::Rare),
        ("arj", Packing::Opaque),
        ("arm64.xz", Packing::Damaged),
        ("attached.pdf", Packing::PdfAttachment),
        ("deflate64.zip", Packing::Zip),
        ("five-deep.7z", Packing::TooMuch),
        ("streams.tar.bz2", Packing::Bzip2Streams),
        ("two-filters.xz", Packing::Damaged),
        ("xar", Packing::Opaque),
    ] {
        assert_eq!(found(&files[name]), [packing], "{name}");
    }
    // Change the first folder's compression method to LZX.
    let mut cabinet = made("ordinary").remove("mszip.cab").unwrap();
    cabinet[42] = 3;
    assert_eq!(found(&cabinet), [Packing::Cabinet]);
}

#[test]
fn truncated_archive_is_reported_as_damaged() {
    let files = made("ordinary");
    for name in ["tar.xz", "blocks.tar.xz", "mszip.cab", "stored.cab"] {
        assert_eq!(found(&files[name][..files[name].len() / 2]), [Packing::Damaged], "{name}");
    }
    let streams = &made("closed")["streams.tar.bz2"];
    assert_eq!(found(&streams[..streams.len() - 20]), [Packing::Bzip2Streams, Packing::Damaged]);
}

#[test]
fn memory_is_counted_and_released() {
    let files = made("ordinary");
    for name in ["tar.xz", "tar.bz2", "mszip.cab", "base64.eml", "pdf"] {
        let (mut stream, mut found) = (Stream::new(StreamPath::new()), FileState::default());
        stream.take(&files[name], &mut found);
        stream.finish(&mut found);
        assert_eq!(found.held_bytes, 0, "{name}");
        let mut detector = PackingDetector::new();
        detector.found.held_bytes = MOST_HELD - 1_000;
        detector.take(&files[name]);
        assert!(detector.finish().0.has(Packing::TooMuch), "{name}");
    }
}

#[test]
fn damaged_container_does_not_panic_or_hide_later_data() {
    let rar = Packing::Rar.sample().unwrap();
    for (name, file) in made("ordinary") {
        // Corrupt both ends of the file, where the headers are.
        let places = (0..64).chain(file.len() - 64..file.len()).step_by(3);
        for (at, change) in places.zip([1, 0x80, 0xff, 4].into_iter().cycle()) {
            let mut damaged = [&file[..], &rar].concat();
            damaged[at] ^= change;
            assert!(found_in_pieces(&damaged, usize::MAX).contains(&Packing::Rar), "{name}: byte {at} by {change}");
        }
    }
}
