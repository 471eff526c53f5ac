//! Tampers with the sample export in various ways. `audit verify` must detect each or state the limits of its proof,
//! and so must the independent Python verifier.

use std::path::PathBuf;
use std::process::Command;

use hansard_export::{LAYOUT, RELEASE};

use super::sample::{self, ALL, ANN, EARLIER, OTHER_ROOM, noted_after};
use super::*;
use crate::watch::Newest;

const PRICE: &str = "I can offer 1.42";
/// The signers of a genuine export, as `(node, key seed)`: two of the three nodes.
const GENUINE_SIGNERS: [(u8, u8); 2] = [(1, 1), (2, 2)];

fn everything() -> Manifest {
    let noted = noted_after(ALL).to_string();
    Manifest { cluster: CLUSTER.to_string(), release: RELEASE.to_owned(), layout: LAYOUT, noted, ..Manifest::default() }
}

fn copy(from: &Path, to: &Path) {
    fs::create_dir_all(to).unwrap();
    for entry in fs::read_dir(from).unwrap().map(Result::unwrap) {
        let to = to.join(entry.file_name());
        if entry.file_type().unwrap().is_dir() {
            copy(&entry.path(), &to);
        } else {
            fs::copy(entry.path(), to).unwrap();
        }
    }
}

/// Rewrites a file's text, and asserts that it changed.
fn change(path: PathBuf, change: impl Fn(String) -> String) {
    let before = fs::read_to_string(&path).unwrap();
    let after = change(before.clone());
    assert!(after != before, "{} must change", path.display());
    fs::write(path, after).unwrap();
}

/// Rewrites the shard's lines that contain `needle`. An empty result deletes the line.
fn edit_lines(folder: &Path, needle: &str, with: impl Fn(&str) -> String) {
    let changed = |line: &str| if line.contains(needle) { with(line) } else { line.to_owned() };
    change(shard_file_path(folder, SHARD), |text| {
        text.lines().map(changed).filter(|line| !line.is_empty()).map(|line| line + "\n").collect()
    });
}

/// Regenerates all files that are derived from the lines, as a skilled forger would.
fn regenerate_derived_files(folder: &Path) {
    let manifest = Manifest::read(folder).unwrap();
    let ends = manifest.shards.iter().map(|(shard, part)| (shard.parse().unwrap(), part.read_to)).collect();
    sample::finish(folder, Manifest { sums: String::new(), ..manifest }, &ends);
}

fn regenerate_sums(folder: &Path) {
    let manifest = Manifest::read(folder).unwrap();
    let proved = manifest.proved.iter().map(|shard| shard.parse().unwrap()).collect();
    manifest.finish(folder, &proved).unwrap();
}

/// Runs the Python verifier, and returns whether each folder passes.
fn python_verifier_passes(folders: &[PathBuf], known: &[PathBuf]) -> Vec<bool> {
    let reader = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../tests/reader/export.py");
    let mut command = Command::new("python3");
    command.arg("-B").arg(reader).args(folders);
    if !known.is_empty() {
        command.arg("--known").args(known);
    }
    let read = command.output().expect("python3");
    let (good, bad) = (String::from_utf8(read.stdout).unwrap(), String::from_utf8(read.stderr).unwrap());
    let mentions = |text: &str, folder: &PathBuf| text.contains(&format!("{}: ", folder.display()));
    folders
        .iter()
        .map(|folder| {
            assert!(mentions(&good, folder) != mentions(&bad, folder), "{}\n{good}{bad}", folder.display());
            mentions(&good, folder)
        })
        .collect()
}

type Tamper = (&'static str, &'static dyn Fn(&Path), &'static str);

/// Modifications that must be detected without `--known`, each with a part of the expected finding.
const TAMPERS: &[Tamper] = &[
    ("a line is dropped", &|at| edit_lines(at, "goodbye", |_| String::new()), "removed from the end"),
    (
        "two lines are swapped",
        &|at| {
            change(shard_file_path(at, SHARD), |text| {
                let mut lines: Vec<&str> = text.lines().collect();
                lines.swap(2, 3);
                lines.join("\n") + "\n"
            });
        },
        "but expected entry",
    ),
    (
        "a time is changed",
        &|at| edit_lines(at, "goodbye", |line| line.replace("\"time\":\"20", "\"time\":\"21")),
        "changed afterwards",
    ),
    ("a text is changed", &|at| edit_lines(at, PRICE, |line| line.replace("1.42", "1.24")), "changed afterwards"),
    (
        "a shard is left out",
        &|at| {
            fs::remove_file(shard_file_path(at, SHARD)).unwrap();
            change(at.join("manifest.json"), |text| text.replace(&SHARD.to_string(), &ShardId::META.to_string()));
        },
        "",
    ),
    (
        "members are changed",
        &|at| change(at.join("manifest.json"), |text| text.replacen("\"owner\"", "\"guest\"", 1)),
        "manifest.json",
    ),
    ("an edit is dropped", &|at| edit_lines(at, "\"kind\":\"edit\"", |_| String::new()), "but expected entry"),
    (
        "a room's last seq is changed",
        &|at| {
            let mut manifest = Manifest::read(at).unwrap();
            manifest.last_seqs.values_mut().for_each(|seq| *seq -= 1);
            fs::write(at.join("manifest.json"), serde_json::to_vec(&manifest).unwrap()).unwrap();
        },
        "manifest.json",
    ),
    (
        "a JSON key is duplicated",
        &|at| {
            edit_lines(at, PRICE, |line| line.replace("\"content\":{", "\"content\":{\"text\":\"never\","));
        },
        "duplicate field",
    ),
    (
        "the name of a kind is changed",
        &|at| edit_lines(at, PRICE, |line| line.replace("\"kind\":\"message\"", "\"kind\":\"topic\"")),
        "but `kind_number` means",
    ),
    (
        "the name of a refusal reason is changed",
        &|at| {
            edit_lines(at, "HELD_FOR_REVIEW", |line| line.replace("HELD_FOR_REVIEW", "RATE_LIMITED"));
        },
        "the recorded refusal is",
    ),
    ("a room is omitted from a full export", &|at| edit_lines(at, &OTHER_ROOM.to_string(), |_| String::new()), ""),
    (
        "a text is passed off as erased",
        &|at| {
            hide(at, "the bad one", "erased");
            regenerate_derived_files(at);
        },
        "no entry records an erasure",
    ),
    (
        "a text is passed off as masked",
        &|at| {
            hide(at, PRICE, "edited");
            mask(at, 3, "I never offered");
            regenerate_derived_files(at);
        },
        "allowed only in collection exports",
    ),
    ("a text is passed off as withheld", &|at| hide(at, PRICE, "withheld"), "which is invalid for this entry"),
    (
        "a state is changed",
        &|at| {
            edit_lines(at, "the bad one", |line| {
                line.replace("\"state\":\"redacted\",\"changed_by_seq\":7", "\"state\":\"shown\"")
            });
            regenerate_derived_files(at);
        },
        "the other entries show that it is redacted by 7",
    ),
    (
        "a field is added to a line",
        &|at| edit_lines(at, PRICE, |line| line.replacen('{', "{\"approved_by\":\"alice\",", 1)),
        "approved_by",
    ),
    (
        "a file is swapped",
        &|at| {
            fs::write(prices(at), "apples;1.60\n").unwrap();
            regenerate_sums(at);
        },
        "does not match the attachment of message 4",
    ),
    ("a file is deleted", &|at| fs::remove_file(prices(at)).unwrap(), "000000004-1.csv is missing"),
    (
        "an e-mail is changed",
        &|at| {
            change(mail(at, 10), |text| text.replace("X-Hansard-Seq", "X-Hansard-Sea"));
        },
        "000000010.eml",
    ),
    ("a page is changed", &|at| change(page(at), |text| text.replace("1.42", "1.24")), ".html"),
    ("an e-mail is invented", &|at| fs::copy(mail(at, 10), mail(at, 11)).map(drop).unwrap(), "000000011.eml was added"),
    ("a day is deleted", &|at| fs::remove_dir_all(at.join("rsmf").join(ROOM.to_string())).unwrap(), ".rsmf is missing"),
    ("the proof is removed", &|at| fs::remove_dir_all(at.join("proof")).unwrap(), "checkpoint is missing"),
    (
        "the proof is removed, also from the manifest",
        &|at| {
            fs::remove_dir_all(at.join("proof")).unwrap();
            let manifest = Manifest::read(at).unwrap();
            manifest.finish(at, &BTreeSet::new()).unwrap();
        },
        "no checkpoint proves",
    ),
];

fn hide(folder: &Path, text: &str, state: &str) {
    let entries = sample::conversation(PRICE, ALL);
    let has = |entry: &&RecordEntry| {
        entry.content().is_some_and(|content| content.windows(text.len()).any(|part| part == text.as_bytes()))
    };
    let commitment = data_encoding::HEXLOWER.encode(&entries.iter().find(has).unwrap().body.commitment().0);
    edit_lines(folder, text, |line| {
        let mut line: serde_json::Value = serde_json::from_str(line).unwrap();
        let fields = line.as_object_mut().unwrap();
        fields.remove("content");
        fields.remove("salt");
        fields.insert("commitment".into(), commitment.clone().into());
        fields.insert("state".into(), state.into());
        line.to_string()
    });
}

/// Adds forged text to a line that has none, and marks the line as masked.
fn mask(folder: &Path, seq: u64, text: &str) {
    let with = format!("{{\"blackened\":[\"privilege\"],\"content\":{{\"text\":\"{text}\"}},");
    edit_lines(folder, &format!("\"seq\":{seq},"), |line| match line.contains(&ROOM.to_string()) {
        true => line.replacen('{', &with, 1),
        false => line.to_owned(),
    });
}

fn prices(folder: &Path) -> PathBuf {
    folder.join("files").join(ROOM.to_string()).join("000000004-1.csv")
}

fn mail(folder: &Path, seq: u64) -> PathBuf {
    folder.join("eml").join(ROOM.to_string()).join(format!("{seq:09}.eml"))
}

fn page(folder: &Path) -> PathBuf {
    folder.join("html").join(format!("{ROOM}.html"))
}

// Promise tampering-is-found.
#[test]
fn tampered_exports_fail_both_verifiers() {
    let folders = tempfile::tempdir().unwrap();
    let full = folders.path().join("whole");
    sample::export(&full, everything(), &sample::conversation(PRICE, ALL), &GENUINE_SIGNERS, &|_| true);
    let report = verify(&full, &TrustedState::default());
    assert_eq!(report.findings, [""; 0]);
    assert!(
        report.verdict().starts_with("is complete and verified: 21 entries from 2 rooms in 2 shards, up to 2026-09-21"),
        "{}",
        report.verdict()
    );
    assert_eq!(report.unverified_keys.len(), 2, "no trusted keys were supplied");
    let mut tampered = vec![full.clone()];
    for (at, (name, tamper, expected)) in TAMPERS.iter().enumerate() {
        let folder = folders.path().join(format!("tamper{at}"));
        copy(&full, &folder);
        tamper(&folder);
        let found = exports::check(&folder, &TrustedState::default(), None).map(|report| report.findings.join("\n"));
        let found = found.unwrap_or_else(|error| format!("{error:#}"));
        assert!(!found.is_empty() && found.contains(expected), "{name}: {found}");
        tampered.push(folder);
    }
    let read = python_verifier_passes(&tampered, &[]);
    assert!(read[0], "the genuine export passes");
    for ((name, ..), passes) in TAMPERS.iter().zip(&read[1..]) {
        assert!(!passes, "the Python verifier missed this: {name}");
    }

    // A forger can regenerate the checksums, but the files must still match the lines.
    for (name, path) in [("mail", mail(&full, 10)), ("page", page(&full))] {
        let folder = folders.path().join(name);
        copy(&full, &folder);
        change(folder.join(path.strip_prefix(&full).unwrap()), |text| {
            text.replacen("Z29vZGJ5ZQ==", "eWVz", 1).replace("goodbye", "yes")
        });
        regenerate_sums(&folder);
        assert!(findings(&folder, &TrustedState::default()).contains("does not match the entries"), "{name}");
    }
}

// Promise tampering-is-found.
#[test]
fn trusted_sources_expose_rewritten_and_truncated_histories() {
    let folders = tempfile::tempdir().unwrap();
    let make_export = |name: &str, price: &str, count: usize, signers: &[(u8, u8)]| {
        let folder = folders.path().join(name);
        let manifest = Manifest { noted: noted_after(count).to_string(), ..everything() };
        sample::export(&folder, manifest, &sample::conversation(price, count), signers, &|_| true);
        folder
    };
    let (known, earlier) =
        (make_export("known", PRICE, ALL, &GENUINE_SIGNERS), make_export("earlier", PRICE, EARLIER, &GENUINE_SIGNERS));
    let (equal, shorter) = (
        make_export("equal", "I agree", ALL, &GENUINE_SIGNERS),
        make_export("shorter", "I agree", EARLIER, &GENUINE_SIGNERS),
    );
    let mixed = folders.path().join("mixed");
    copy(&known, &mixed);
    for name in [format!("{SHARD}.jsonl"), format!("proof/{SHARD}.checkpoint")] {
        fs::copy(earlier.join(&name), mixed.join(name)).unwrap();
    }
    let ends = BTreeMap::from([(ShardId::META, sample::meta_log().len() as u64), (SHARD, EARLIER as u64)]);
    sample::finish(&mixed, everything(), &ends);

    let all = [&known, &earlier, &equal, &shorter, &mixed].map(PathBuf::from);
    let trusted_state = trusted::read(std::slice::from_ref(&known)).unwrap();
    let found =
        all.each_ref().map(|folder| (findings(folder, &TrustedState::default()), findings(folder, &trusted_state)));
    assert!(found.iter().all(|(standalone, _)| standalone.is_empty()), "{found:?}");
    let [same, old, other, other_and_old, old_part] = found.map(|(_, trusted_state)| trusted_state);
    assert_eq!(same, "");
    assert!(other.contains("was rewritten") && other_and_old.contains("was rewritten"), "{other}\n{other_and_old}");
    let missing = "5 known entries are missing, starting with entry 8, seq 7";
    assert!(old_part.contains(&format!("ends after 8 entries: {missing}")), "{old_part}");
    assert_eq!(python_verifier_passes(&all, std::slice::from_ref(&known)), [true, true, false, false, false]);

    // An older export gets a note that later entries are known. It fails only if `--until` requires them.
    assert_eq!(old, "");
    let later = verify(&earlier, &trusted_state).unchecked.concat();
    assert!(later.contains("--known has a later state") && later.contains(missing), "{later}");
    let until = |at: usize| Some(sample::conversation(PRICE, ALL)[at].header.time_us);
    let found = |until| exports::check(&earlier, &trusted_state, until).unwrap().findings.concat();
    assert_eq!(found(until(EARLIER - 1)), "");
    assert!(found(until(EARLIER)).contains("1 known entry is missing"));

    // A watcher's file provides only entry counts and the time of the newest entry.
    let watched = |folder: &Path| {
        let mut known = checkpoints(&known);
        let time_us = until(ALL - 1).unwrap();
        known.watched.insert(Origin { cluster: CLUSTER, shard: SHARD }, Newest { size: ALL as u64, time_us });
        verify(folder, &known)
    };
    assert!(watched(&mixed).findings.concat().contains("ends after 8 entries"));
    let earlier = watched(&earlier);
    assert_eq!((earlier.findings.len(), earlier.unchecked.len()), (0, 1), "{earlier:?}");

    // With trusted keys, no key is reported as unverified.
    let keys = folders.path().join("keys");
    fs::write(&keys, (1..=3).map(|node| format!("{}\n", signer(CLUSTER, node).verifier())).collect::<String>())
        .unwrap();
    let trusted_state = trusted::read(std::slice::from_ref(&keys)).unwrap();
    assert_eq!(
        (findings(&known, &trusted_state), verify(&known, &trusted_state).unverified_keys.len()),
        (String::new(), 0)
    );

    // If the trusted keys differ from the signers' keys, even a self-consistent history is rejected.
    let others = folders.path().join("other-keys");
    let other =
        |node: u8| hansard_evidence::Signer::new(hansard_evidence::node_name(CLUSTER, node.into()), &[node + 100; 32]);
    fs::write(&others, (1..=3).map(|node| format!("{}\n", other(node).verifier())).collect::<String>()).unwrap();
    let found = findings(&equal, &trusted::read(std::slice::from_ref(&others)).unwrap());
    assert!(!found.is_empty(), "a history signed with untrusted keys was accepted");
    let both = [known.clone(), equal.clone()];
    assert_eq!(
        (python_verifier_passes(&both, &[keys]), python_verifier_passes(&both, &[others])),
        (vec![true; 2], vec![false; 2])
    );
}

// Promise tampering-is-found: Only a full export is reported as complete. For a partial export, the report states the
// limits of the proof.
// Promise exports-are-complete.
#[test]
fn trusted_copy_exposes_omissions_in_partial_export() {
    let folders = tempfile::tempdir().unwrap();
    let entries = sample::conversation(PRICE, ALL);
    let full = folders.path().join("whole");
    sample::export(&full, everything(), &entries, &GENUINE_SIGNERS, &|_| true);
    let trusted_state = trusted::read(std::slice::from_ref(&full)).unwrap();
    let make_export = |name: &str, selection: Manifest, selects: &dyn Fn(&RecordEntry) -> bool| {
        let folder = folders.path().join(name);
        sample::export(&folder, selection, &entries, &GENUINE_SIGNERS, selects);
        let (standalone, known) = (verify(&folder, &TrustedState::default()), verify(&folder, &trusted_state));
        assert_eq!(standalone.findings, [""; 0], "{name}");
        assert!(standalone.verdict().starts_with("is a partial export"), "{name}: {}", standalone.verdict());
        (folder, known.findings.join("\n"))
    };
    let in_room = |entry: &RecordEntry| entry.header.room == Some(ROOM);
    let room = || Manifest { rooms: BTreeSet::from([ROOM.to_string()]), ..everything() };
    let (one, found) = make_export("room", room(), &in_room);
    assert_eq!(found, "");
    let (two, found) = make_export("cut", room(), &|entry| in_room(entry) && entry.header.index < 11);
    assert!(found.contains("2 known entries are missing") && found.contains("omitted"), "{found}");
    let collection = || Manifest { collection: Some("The price".into()), ..everything() };
    let of_price =
        |entry: &RecordEntry| in_room(entry) && (entry.header.seq == Some(3) || entry.header.target == Some(3));
    let (three, found) = make_export("collection", collection(), &of_price);
    assert_eq!(found, "");
    let person = Manifest { person: Some(ANN.to_string()), ..everything() };
    let (four, found) = make_export("person", person, &|entry| entry.header.actor == ANN);
    assert_eq!(found, "");
    assert_eq!(python_verifier_passes(&[one, two, three, four], &[]), [true; 4]);

    // For masked entries, the report states which parts are proved.
    let folder = folders.path().join("blackened");
    sample::export(&folder, collection(), &entries, &GENUINE_SIGNERS, &of_price);
    hide(&folder, PRICE, "edited");
    mask(&folder, 3, "I can offer [masked: privilege]");
    regenerate_derived_files(&folder);
    let report = verify(&folder, &trusted_state);
    assert_eq!(report.findings, [""; 0]);
    assert!(report.verdict().contains("the remaining text of 1 masked entries"), "{}", report.verdict());
    assert!(report.masked_entry_notes().concat().contains(&format!("seq 3 of room {ROOM}: privilege")), "{report:?}");
    assert_eq!(python_verifier_passes(&[folder.clone(), full.clone()], &[]), [true; 2]);
    let page = fs::read_to_string(folder.join("html/index.html")).unwrap();
    assert!(
        page.contains("<caption>Masked content</caption>") && page.contains("<td dir=\"auto\">privilege"),
        "{page}"
    );

    // A collection omits an edit, and the message's line does not mention the edit either.
    let mut unedited = entries.clone();
    (unedited[2].state, unedited[2].changed_by) = (ContentState::Shown, 0);
    let folder = folders.path().join("unedited");
    sample::export(&folder, collection(), &unedited, &GENUINE_SIGNERS, &|entry| {
        in_room(entry) && entry.header.seq == Some(3)
    });
    assert_eq!(findings(&folder, &TrustedState::default()), "");
    let found = findings(&folder, &trusted_state);
    assert!(found.contains("starting with entry 5, seq 5 of room"), "{found}");
}

// Promise tampering-is-found.
#[test]
fn no_manifest_field_hides_a_forged_page() {
    let folder = tempfile::tempdir().unwrap();
    let (folder, none) = (folder.path(), TrustedState::default());
    sample::export(folder, everything(), &sample::conversation(PRICE, ALL), &GENUINE_SIGNERS, &|_| true);
    let report = verify(folder, &none);
    assert_eq!(report.failure(false), None);
    assert!(report.failure(true).unwrap().contains("signing keys") && report.verdict().contains("signing keys"));

    let genuine = Manifest::read(folder).unwrap();
    let proved = BTreeSet::from([ShardId::META, SHARD]);
    change(page(folder), |text| text.replace("1.42", "1.24"));
    for (release, layout, finding) in
        [("", LAYOUT, ".html"), ("9.0.0", LAYOUT, ".html"), (RELEASE, 0, ".html"), (RELEASE, 99, "unknown layout")]
    {
        Manifest { release: release.to_owned(), layout, ..genuine.clone() }.finish(folder, &proved).unwrap();
        assert!(findings(folder, &none).contains(finding), "{release} {layout}");
    }
    let titles = BTreeMap::from([(ROOM.to_string(), Default::default())]);
    Manifest { titles, ..genuine }.finish(folder, &proved).unwrap();
    assert!(findings(folder, &none).contains("room names were added"));
}

// Promise tampering-is-found.
#[test]
fn evidence_added_outside_the_compared_files_is_reported() {
    for name in ["eml/.1.eml", "eml2/1.EML", "index.html", "proof/1.rsmf", "more.jsonl"] {
        let folder = tempfile::tempdir().unwrap();
        let folder = folder.path();
        sample::export(folder, everything(), &sample::conversation(PRICE, ALL), &GENUINE_SIGNERS, &|_| true);
        fs::create_dir_all(folder.join(name).parent().unwrap()).unwrap();
        fs::write(folder.join(name), "forged").unwrap();
        regenerate_sums(folder);
        let verdict = verify(folder, &TrustedState::default()).verdict();
        assert!(verdict.starts_with("is only partly verified") && verdict.contains(name), "{verdict}");
    }
}
