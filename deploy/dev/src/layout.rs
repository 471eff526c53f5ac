//! The paths in a development cluster's data directory.

use std::path::{Path, PathBuf};

use hansard_command::print::shell_word;

/// The data directory of a development cluster. `node1`, `node2` and so on hold the nodes' data, `logs` holds the
/// processes' output, and `dev` holds everything else.
#[derive(Debug, Clone)]
pub struct Layout {
    data: PathBuf,
}

impl Layout {
    /// Creates the layout under `data`. The path is made absolute if the current directory is known.
    pub fn new(data: &Path) -> Self {
        Self { data: std::path::absolute(data).unwrap_or_else(|_| data.to_owned()) }
    }

    pub(crate) fn data(&self) -> &Path {
        &self.data
    }

    /// Returns the `--data` flag to append to a printed command, or an empty string for the default directory.
    pub(crate) fn flag(&self) -> String {
        if Self::new(Path::new("./data")).data == self.data {
            String::new()
        } else {
            format!(" --data {}", shell_word(&self.data.to_string_lossy()))
        }
    }

    /// The directory for certificates, keys, tokens and the control socket.
    pub(crate) fn dev(&self) -> PathBuf {
        self.data.join("dev")
    }

    pub(crate) fn logs(&self) -> PathBuf {
        self.data.join("logs")
    }

    pub(crate) fn node_data(&self, name: &str) -> PathBuf {
        self.data.join(name)
    }

    pub(crate) fn search(&self) -> PathBuf {
        self.data.join("search")
    }

    pub(crate) fn search_of(&self, office: &str) -> PathBuf {
        self.data.join(format!("search-{office}"))
    }

    /// The marker file of a cluster with offices. It contains the name of the destroyed office, or is empty.
    pub(crate) fn offices(&self) -> PathBuf {
        self.dev().join("offices")
    }

    /// The directory of the store for attached files.
    pub(crate) fn files(&self) -> PathBuf {
        self.data.join("files")
    }

    /// The directories of the two stores for archived history.
    pub(crate) fn history_stores(&self) -> [PathBuf; 2] {
        ["history", "history-mirror"].map(|name| self.data.join(name))
    }

    /// The directory of an office's store for the files of confined shards.
    pub(crate) fn files_of(&self, office: &str) -> PathBuf {
        self.data.join(format!("files-{office}"))
    }

    pub(crate) fn log(&self, name: &str) -> PathBuf {
        self.logs().join(format!("{name}.log"))
    }

    /// A process's settings file.
    pub(crate) fn config(&self, name: &str) -> PathBuf {
        self.dev().join(format!("{name}.toml"))
    }

    pub(crate) fn cert(&self, name: &str) -> PathBuf {
        self.dev().join(format!("{name}.pem"))
    }

    pub(crate) fn key(&self, name: &str) -> PathBuf {
        self.dev().join(format!("{name}.key"))
    }

    /// The certificate of the CA that issues all certificates in this directory.
    pub(crate) fn ca_cert(&self) -> PathBuf {
        self.cert("ca")
    }

    pub(crate) fn ca_key(&self) -> PathBuf {
        self.key("ca")
    }

    pub fn signing_key(&self) -> PathBuf {
        self.dev().join("signing.key")
    }

    /// The cluster key, which exists if encryption at rest is enabled.
    pub(crate) fn cluster_key(&self) -> PathBuf {
        self.key("cluster")
    }

    pub(crate) fn jwks(&self) -> PathBuf {
        self.dev().join("jwks.json")
    }

    pub(crate) fn token(&self, person: &str) -> PathBuf {
        self.dev().join(format!("{person}.token"))
    }

    /// The file that records the ports of the last run, so that a restarted cluster keeps its addresses.
    pub(crate) fn ports(&self) -> PathBuf {
        self.dev().join("ports.json")
    }

    /// The file that lists the running processes, so that the next start can find them if `hansard dev` was killed.
    pub(crate) fn pids(&self) -> PathBuf {
        self.dev().join("pids.json")
    }

    /// The lock file that allows only one `hansard dev` to run in this directory.
    pub(crate) fn lock(&self) -> PathBuf {
        self.dev().join("lock")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn data_flag_quotes_directory_as_one_shell_word() {
        assert_eq!(Layout::new(Path::new("data")).flag(), "");
        assert_eq!(Layout::new(Path::new("/srv/data")).flag(), " --data /srv/data");
        let flag = Layout::new(Path::new("/srv/my team's data")).flag();
        assert_eq!(shlex::split(&flag).unwrap(), ["--data", "/srv/my team's data"]);
    }
}
