//! The paths in a development cluster's data directory.

use std::path::{Path, PathBuf};

use crate::output::print::shell_word;

/// The data directory of a development cluster: `node1` and so on hold the nodes' data, `logs` what the processes said,
/// `dev` everything else.
#[derive(Debug, Clone)]
pub(crate) struct Layout {
    data: PathBuf,
}

impl Layout {
    /// The layout under `data`, as an absolute path where there is a current directory.
    pub(crate) fn new(data: &Path) -> Self {
        Self { data: std::path::absolute(data).unwrap_or_else(|_| data.to_owned()) }
    }

    pub(crate) fn data(&self) -> &Path {
        &self.data
    }

    /// What to add to a command so that it finds this cluster from the current directory.
    pub(crate) fn flag(&self) -> String {
        if Self::new(Path::new("./data")).data == self.data {
            String::new()
        } else {
            format!(" --data {}", shell_word(&self.data.to_string_lossy()))
        }
    }

    /// Certificates, keys, tokens, and the control socket.
    pub(crate) fn dev(&self) -> PathBuf {
        self.data.join("dev")
    }

    pub(crate) fn logs(&self) -> PathBuf {
        self.data.join("logs")
    }

    /// A node's own data.
    pub(crate) fn node_data(&self, name: &str) -> PathBuf {
        self.data.join(name)
    }

    /// The index by which people search.
    pub(crate) fn search(&self) -> PathBuf {
        self.data.join("search")
    }

    /// An office's own index.
    pub(crate) fn search_of(&self, office: &str) -> PathBuf {
        self.data.join(format!("search-{office}"))
    }

    /// There if the cluster has offices; it holds the name of the one that has burnt, or nothing.
    pub(crate) fn offices(&self) -> PathBuf {
        self.dev().join("offices")
    }

    /// The store of files that people send.
    pub(crate) fn files(&self) -> PathBuf {
        self.data.join("files")
    }

    /// A process's log.
    pub(crate) fn log(&self, name: &str) -> PathBuf {
        self.logs().join(format!("{name}.log"))
    }

    /// A process's settings.
    pub(crate) fn config(&self, name: &str) -> PathBuf {
        self.dev().join(format!("{name}.toml"))
    }

    pub(crate) fn cert(&self, name: &str) -> PathBuf {
        self.dev().join(format!("{name}.pem"))
    }

    pub(crate) fn key(&self, name: &str) -> PathBuf {
        self.dev().join(format!("{name}.key"))
    }

    /// The certificate of the authority that all certificates here come from.
    pub(crate) fn ca_cert(&self) -> PathBuf {
        self.cert("ca")
    }

    pub(crate) fn ca_key(&self) -> PathBuf {
        self.key("ca")
    }

    /// The key that signs tokens.
    pub(crate) fn signing_key(&self) -> PathBuf {
        self.dev().join("signing.key")
    }

    /// The key with which the nodes seal what they store, if they do.
    pub(crate) fn cluster_key(&self) -> PathBuf {
        self.key("cluster")
    }

    pub(crate) fn jwks(&self) -> PathBuf {
        self.dev().join("jwks.json")
    }

    pub(crate) fn token(&self, person: &str) -> PathBuf {
        self.dev().join(format!("{person}.token"))
    }

    /// Which ports the processes had last, so that a restart keeps its addresses.
    pub(crate) fn ports(&self) -> PathBuf {
        self.dev().join("ports.json")
    }

    /// The processes that run, for a start after this one was killed.
    pub(crate) fn pids(&self) -> PathBuf {
        self.dev().join("pids.json")
    }

    /// Held by the one `hansard dev` that may run here.
    pub(crate) fn lock(&self) -> PathBuf {
        self.dev().join("lock")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_directory_is_one_word_of_a_printed_command() {
        assert_eq!(Layout::new(Path::new("data")).flag(), "");
        assert_eq!(Layout::new(Path::new("/srv/data")).flag(), " --data /srv/data");
        let flag = Layout::new(Path::new("/srv/my team's data")).flag();
        assert_eq!(shlex::split(&flag).unwrap(), ["--data", "/srv/my team's data"]);
    }
}
