//! The settings of `hansard worker search`.

use super::part::PartSetting;
use super::worker::worker_settings;

worker_settings! {
    /// The settings of the search worker.
    pub(crate) SearchSettings {
        part: PartSetting, "I/N", "0/1", "This process's share of the shards, if N processes divide the work. Run one for each I from 0 to N-1";
    } {
        patience_seconds: u64, "SECONDS", "60", "How long the nodes can be unreachable before the command fails";
        log: String, "FILTER", "warn", "The log filter, such as info or info,hansard_record=debug";
    }
    example_key = "tls_cert";
}
