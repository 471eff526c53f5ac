//! The settings of `hansard worker scan`.

use super::part::PartSetting;
use super::worker::monitored_worker_settings;

monitored_worker_settings! {
    /// The settings of the virus scan worker.
    pub(crate) ScanSettings {
        scanner: String, "SCANNER", "", "The virus scanner: a clamd socket such as /run/clamav/clamd.ctl, clamd://HOST:3310, or icap://HOST:1344/SERVICE";
        files: String, "PLACE", "", "The routers' file store: a directory, or s3://BUCKET/PREFIX";
        site_files: Vec<String>, "SITE=PLACE,...", "", "The routers' stores for the files of confined shards";
        files_max_bytes: u64, "BYTES", "268435456", "The routers' maximum file size. A self-test checks that the scanner inspects all of a file this large";
        name: String, "NAME", "scan", "The name under which the cluster stores this worker's progress. Concurrent workers need different names, but the parts of one worker share its name";
        part: PartSetting, "I/N", "0/1", "This process's share of the shards, if N processes divide the work. Run one for each I from 0 to N-1";
    }
    log_target = "hansard_scan";
    example_key = "files_max_bytes";
}
