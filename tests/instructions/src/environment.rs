//! The factors other than our code that instruction counts depend on.

use std::fmt;
use std::process::Command;

/// Returns the CPU features by which libraries select their code. Callgrind's CPU lacks some of the real features, such
/// as SHA-NI, so hashes are counted without them.
pub(crate) fn features() -> String {
    let mut found = Vec::new();
    #[cfg(target_arch = "x86_64")]
    for (name, is_present) in [
        ("ssse3", is_x86_feature_detected!("ssse3")),
        ("sse4.2", is_x86_feature_detected!("sse4.2")),
        ("pclmulqdq", is_x86_feature_detected!("pclmulqdq")),
        ("avx", is_x86_feature_detected!("avx")),
        ("avx2", is_x86_feature_detected!("avx2")),
        ("avx512f", is_x86_feature_detected!("avx512f")),
        ("bmi2", is_x86_feature_detected!("bmi2")),
        ("sha", is_x86_feature_detected!("sha")),
    ] {
        if is_present {
            found.push(name);
        }
    }
    found.join(" ")
}

/// The environment in which counts were measured.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Environment {
    pub(crate) compiler: String,
    /// The C library, which implements allocation and copying.
    pub(crate) libc: String,
    pub(crate) features: String,
}

impl Environment {
    /// Describes this machine, with the CPU features that the program saw under callgrind.
    pub(crate) fn here(features: &str) -> Environment {
        let output = Command::new("getconf").arg("GNU_LIBC_VERSION").output();
        let libc = output.map(|output| String::from_utf8_lossy(&output.stdout).trim().to_owned()).unwrap_or_default();
        Environment { compiler: env!("COMPILER").to_owned(), libc, features: features.to_owned() }
    }
}

impl fmt::Display for Environment {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}, {}, {}", self.compiler, self.libc, self.features)
    }
}
