//! The libFuzzer program that `run.sh` builds and runs. libFuzzer reads the arguments, so the environment selects what
//! it does:
//!
//! - `FUZZ_TARGET=NAME` fuzzes that target.
//! - `FUZZ_EXPORT=FOLDER` writes each target's inputs and dictionary to `FOLDER/NAME`, and prints the names.

#![no_main]

use std::path::Path;
use std::sync::LazyLock;
use std::{env, fs, io, process};

use hansard_fuzz::{Target, targets};

static TARGET: LazyLock<Target> = LazyLock::new(|| {
    let name = env::var("FUZZ_TARGET").expect("FUZZ_TARGET names a target");
    targets::all().into_iter().find(|target| target.name == name).expect("FUZZ_TARGET names a target")
});

libfuzzer_sys::fuzz_target!(init: start(), |input: &[u8]| {
    if let Err(failure) = TARGET.check(input) {
        panic!("{}: {failure}", TARGET.name);
    }
});

fn start() {
    let Some(folder) = env::var_os("FUZZ_EXPORT") else { return TARGET.warm_up() };
    for target in targets::all() {
        export(&target, &Path::new(&folder).join(target.name)).expect("the folder is writable");
        println!("{}", target.name);
    }
    process::exit(0);
}

fn export(target: &Target, folder: &Path) -> io::Result<()> {
    let corpus = folder.join("corpus");
    fs::create_dir_all(&corpus)?;
    for (number, input) in target.corpus().iter().enumerate() {
        fs::write(corpus.join(format!("seed-{number}")), input)?;
    }
    let line = |word: &str| format!("\"{}\"\n", word.bytes().map(|byte| format!("\\x{byte:02x}")).collect::<String>());
    // libFuzzer refuses an empty file.
    fs::write(
        folder.join("dictionary"),
        "#\n".to_owned() + &target.dictionary().into_iter().map(line).collect::<String>(),
    )
}
