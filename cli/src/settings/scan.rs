//! The settings of `hansard worker scan`.

use std::path::PathBuf;

use super::table::settings;

settings! {
    /// The settings of the virus scan worker.
    pub(crate) ScanSettings {
        scanner: String, "SCANNER", "", "The virus scanner: a clamd socket such as /run/clamav/clamd.ctl, clamd://HOST:3310, or icap://HOST:1344/SERVICE";
        files: String, "PLACE", "", "The routers' file store: a directory, or s3://BUCKET/PREFIX";
        files_max_bytes: u64, "BYTES", "268435456", "The routers' maximum file size. A self-test checks that the scanner inspects all of a file this large";
        name: String, "NAME", "scan", "The name under which the cluster stores this worker's progress. Concurrent workers need different names";
        nodes: Vec<String>, "HOST:PORT,...", "127.0.0.1:7400", "Comma-separated addresses of one or more nodes (their `listen` port)";
        reach: Vec<String>, "ADVERTISED=HOST:PORT,...", "", "Comma-separated address overrides for nodes that this process cannot reach at their advertised address, such as node3.example.com:7400=10.1.0.7:7400";
        site: String, "SITE", "default", "The worker's site. It prefers replicas at this site";
        tls_cert: Option<PathBuf>, "FILE", "", "The worker's certificate, a PEM chain with the DNS name worker.hansard.internal";
        tls_key: Option<PathBuf>, "FILE", "", "The private key (PEM) for `tls_cert`";
        tls_ca: Option<PathBuf>, "FILE", "", "CA certificates (PEM) for verifying nodes";
        metrics_listen: Option<String>, "HOST:PORT", "", "The plaintext listen address for metrics and health probes [default: disabled]";
        patience_seconds: u64, "SECONDS", "60", "How long the nodes can be unreachable before the worker reports an error";
        log: String, "FILTER", "warn", "The log filter, such as info or info,hansard_scan=debug";
    }
}
