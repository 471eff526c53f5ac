//! Reports how long this process's certificates remain valid. If a certificate expires unnoticed, peers refuse all of
//! the process's links at once.

use std::fmt;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{SystemTime, UNIX_EPOCH};

use prometheus_client::collector::Collector;
use prometheus_client::encoding::{DescriptorEncoder, EncodeMetric};
use prometheus_client::metrics::gauge::ConstGauge;
use prometheus_client::registry::{Registry, Unit};

use crate::net::Tls;

/// The TLS identities whose expiry is reported. Clones share the list.
#[derive(Clone, Default)]
pub(super) struct CertificateExpiries(Arc<Mutex<Vec<Identity>>>);

/// An identity, and the label that says what it is used for.
type Identity = (&'static str, Arc<Tls>);

pub(super) fn register(registry: &mut Registry) -> CertificateExpiries {
    let expiries = CertificateExpiries::default();
    registry.register_collector(Box::new(expiries.clone()));
    expiries
}

impl CertificateExpiries {
    pub(super) fn add(&self, purpose: &'static str, tls: Arc<Tls>) {
        self.0.lock().unwrap_or_else(PoisonError::into_inner).push((purpose, tls));
    }
}

impl fmt::Debug for CertificateExpiries {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("CertificateExpiries")
    }
}

impl Collector for CertificateExpiries {
    fn encode(&self, mut encoder: DescriptorEncoder<'_>) -> Result<(), fmt::Error> {
        let now_s = SystemTime::now().duration_since(UNIX_EPOCH).map_or(0.0, |since| since.as_secs_f64());
        let kind = ConstGauge::new(0.0).metric_type();
        let help = "Time until a certificate in use expires; negative after expiry";
        let mut samples = encoder.encode_descriptor("certificate_left", help, Some(&Unit::Seconds), kind)?;
        for (purpose, tls) in self.0.lock().unwrap_or_else(PoisonError::into_inner).iter() {
            let expiry = tls.expiry();
            for (certificate, end_s) in [("own", expiry.own_s), ("authority", expiry.authority_s)] {
                let Some(end_s) = end_s else { continue };
                let left = ConstGauge::new(end_s as f64 - now_s);
                left.encode(samples.encode_family(&[("of", *purpose), ("certificate", certificate)])?)?;
            }
        }
        Ok(())
    }
}
