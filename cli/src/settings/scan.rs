//! The settings of `hansard worker scan`.

use std::path::PathBuf;

use super::table::settings;

settings! {
    /// What the scanner's worker can be told.
    pub(crate) ScanSettings {
        scanner: String, "SCANNER", "", "What looks into files: clamd's socket such as /run/clamav/clamd.ctl, clamd://HOST:3310, or icap://HOST:1344/SERVICE";
        files: String, "PLACE", "", "Where files are kept, as routers have it: a directory, or s3://BUCKET/PREFIX";
        files_max_bytes: u64, "BYTES", "268435456", "Bytes of the largest file that routers take: the scanner must show that it looks at all of one";
        name: String, "NAME", "scan", "The name under which the cluster keeps how far it is; those that run at the same time need different ones";
        nodes: Vec<String>, "HOST:PORT,...", "127.0.0.1:7400", "Some of the cluster's nodes, where they listen for nodes and routers, separated by commas";
        reach: Vec<String>, "ADVERTISED=HOST:PORT,...", "", "How this process gets to nodes that it does not reach at the address that they advertise, separated by commas, such as node3.example.com:7400=10.1.0.7:7400";
        site: String, "SITE", "default", "The site where it stands; replicas there are read first";
        tls_cert: Option<PathBuf>, "FILE", "", "The worker's certificate, a PEM chain with the DNS name worker.hansard.internal";
        tls_key: Option<PathBuf>, "FILE", "", "The certificate's private key, PEM";
        tls_ca: Option<PathBuf>, "FILE", "", "The authorities that the nodes' certificates come from, PEM";
        metrics_listen: Option<String>, "HOST:PORT", "", "Where to listen for probes and scrapes, in plaintext [default: nowhere]";
        patience_seconds: u64, "SECONDS", "60", "How long nodes may be out of reach before it says so";
        log: String, "FILTER", "warn", "What to log, such as info or info,hansard_scan=debug";
    }
}
