//! A connection to one of the directory's servers.

use std::io::ErrorKind;
use std::panic::AssertUnwindSafe;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use futures_util::FutureExt;
use ldap3::controls::{ControlType, PagedResults};
use ldap3::{Ldap, LdapError, Scope, SearchOptions};
use rustls::crypto::aws_lc_rs;
use rustls::pki_types::CertificateDer;
use rustls::pki_types::pem::PemObject;
use rustls::{ClientConfig, RootCertStore};

use crate::config::{DirectoryError, diagnostic_line};
use crate::entry::Entry;
use crate::person::Kind;
use crate::wire::{self, Driver};
use crate::{Config, Directory, ber};

/// The timeout for connecting, including the TLS handshake. It is short, because the next server may be available.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(5);
/// The timeout for a response, or for the next entry of a search result.
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(20);
/// The number of entries per page, which is Active Directory's maximum.
const PAGE_SIZE: i32 = 1_000;
/// The path of the system's trusted CA certificates on Debian.
const SYSTEM_ROOTS: &str = "/etc/ssl/certs/ca-certificates.crt";

/// A connection to one server. It is closed when it is dropped.
pub(crate) struct Link {
    url: String,
    ldap: Ldap,
    /// The task that drives the connection. `None` after the connection has failed.
    driver: Option<Driver>,
}

impl Directory {
    /// Connects to the first available server, and binds as the reading account.
    pub(crate) async fn connect(&self) -> Result<(Link, Kind), DirectoryError> {
        let config = &self.config;
        let tls = tls(config)?;
        let mut last_error = DirectoryError::Empty("ldap_urls");
        for url in &config.urls {
            let why = match self.connect_to(url, tls.clone()).await {
                Err(DirectoryError::Broken(why)) => why,
                Err(error @ DirectoryError::NotLdap) => error.to_string(),
                result => return result,
            };
            tracing::debug!(url, why, "LDAP server is unavailable");
            last_error = DirectoryError::Unreachable { url: url.clone(), why };
        }
        Err(last_error)
    }

    async fn connect_to(&self, url: &str, tls: Arc<ClientConfig>) -> Result<(Link, Kind), DirectoryError> {
        let mut link = Link::open(&self.config, url, tls).await?;
        link.bind_reader(&self.config).await?;
        let kind = *self.kind.get_or_try_init(|| Kind::detect(&mut link)).await?;
        Ok((link, kind))
    }
}

impl Link {
    async fn open(config: &Config, url: &str, tls: Arc<ClientConfig>) -> Result<Self, DirectoryError> {
        let (ldap, driver) = match tokio::time::timeout(CONNECT_TIMEOUT, wire::open(url, config.plaintext, tls)).await {
            Ok(opened) => opened.map_err(connection_error)?,
            Err(_) => {
                return Err(DirectoryError::Broken(format!("no response within {} s", CONNECT_TIMEOUT.as_secs())));
            }
        };
        Ok(Self { url: url.to_owned(), ldap, driver: Some(driver) })
    }

    /// Identifies the connected server. Several Active Directory domain controllers can share one host name.
    pub(crate) async fn server(&mut self, kind: Kind) -> Result<String, DirectoryError> {
        let mut name = String::new();
        if kind == Kind::ActiveDirectory {
            let root_dse = self.entry("", "(objectClass=*)", &["dsServiceName"]).await?.unwrap_or_default();
            name = root_dse.text("dsServiceName").to_owned();
        }
        Ok(if name.is_empty() { self.url.clone() } else { name })
    }

    async fn bind_reader(&mut self, config: &Config) -> Result<(), DirectoryError> {
        if config.user.is_empty() {
            return Ok(());
        }
        match self.bind(&config.user, &config.password.0).await? {
            (0, _) => Ok(()),
            (code, why) => Err(DirectoryError::Account(format!("{code}, {why}"))),
        }
    }

    /// Binds as `dn`, and returns the result code and the diagnostic message. An empty DN or password is rejected
    /// without contacting the server.
    pub(crate) async fn bind(&mut self, dn: &str, password: &str) -> Result<(u32, String), DirectoryError> {
        if dn.is_empty() || password.is_empty() {
            // Servers would accept this as an anonymous bind.
            return Ok((49, "the password is empty".to_owned()));
        }
        let Self { ldap, driver, .. } = self;
        let bound =
            async { ldap.with_timeout(RESPONSE_TIMEOUT).simple_bind(dn, password).await.map_err(DirectoryError::from) };
        let bound = await_response(driver, bound).await?;
        Ok((bound.rc, diagnostic_line(&bound.text)))
    }

    /// Calls `on_entry` for each entry under `base` that matches the filter, using paged results. Fails if there are
    /// more than `max_entries`.
    pub(crate) async fn search(
        &mut self,
        base: &str,
        filter: &str,
        attributes: &[&str],
        max_entries: usize,
        mut on_entry: impl FnMut(Entry),
    ) -> Result<(), DirectoryError> {
        let Self { ldap, driver, .. } = self;
        let pages = async {
            let (mut cookie, mut count) = (Vec::new(), 0);
            loop {
                ldap.with_timeout(RESPONSE_TIMEOUT).with_controls(PagedResults { size: PAGE_SIZE, cookie });
                let wanted = attributes.to_vec();
                let mut found = ldap.streaming_search(base, Scope::Subtree, filter, wanted).await?;
                while let Some(entry) = found.next().await? {
                    count += 1;
                    if count > max_entries {
                        return Err(DirectoryError::TooMany(max_entries));
                    }
                    if let Some(entry) = Entry::read(entry) {
                        on_entry(entry);
                    }
                }
                // A truncated result fails here, so that the missing users are not treated as deprovisioned.
                let done = found.finish().await.success()?;
                let page = done.ctrls.iter().find(|control| matches!(control.0, Some(ControlType::PagedResults)));
                cookie = match page {
                    // The control's value is an opaque string within the message, so its depth has not been checked
                    // yet.
                    Some(control) if control.1.val.as_deref().is_some_and(|value| !ber::is_shallow(value)) => {
                        return Err(DirectoryError::NotLdap);
                    }
                    Some(control) if control.1.val.is_some() => control.1.parse::<PagedResults>().cookie,
                    _ => Vec::new(),
                };
                if cookie.is_empty() {
                    return Ok(());
                }
            }
        };
        await_response(driver, pages).await
    }

    /// Returns up to `limit` entries that match the filter, at or under `base`.
    pub(crate) async fn first(
        &mut self,
        (base, scope): (&str, Scope),
        filter: &str,
        attributes: &[&str],
        limit: i32,
    ) -> Result<Vec<Entry>, DirectoryError> {
        let Self { ldap, driver, .. } = self;
        let first = async {
            ldap.with_timeout(RESPONSE_TIMEOUT).with_search_options(SearchOptions::new().sizelimit(limit));
            let wanted = attributes.to_vec();
            let mut found = ldap.streaming_search(base, scope, filter, wanted).await?;
            let mut entries = Vec::new();
            while let Some(entry) = found.next().await? {
                entries.extend(Entry::read(entry));
            }
            let done = found.finish().await;
            match done.rc {
                // Success, sizeLimitExceeded or noSuchObject.
                0 | 4 | 32 => Ok(entries),
                code => Err(DirectoryError::Refused { code, why: diagnostic_line(&done.text) }),
            }
        };
        await_response(driver, first).await
    }

    /// Returns the entry with this DN, if it exists and matches the filter.
    pub(crate) async fn entry(
        &mut self,
        dn: &str,
        filter: &str,
        attributes: &[&str],
    ) -> Result<Option<Entry>, DirectoryError> {
        Ok(self.first((dn, Scope::Base), filter, attributes, 1).await?.into_iter().next())
    }
}

/// Waits for a request's response, and converts panics to errors. ldap3 panics on data that it cannot parse, either in
/// this task or in the driver task, which then stops responding.
async fn await_response<T>(
    driver: &mut Option<Driver>,
    request: impl Future<Output = Result<T, DirectoryError>>,
) -> Result<T, DirectoryError> {
    let why = match AssertUnwindSafe(request).catch_unwind().await {
        Err(_) => return Err(DirectoryError::NotLdap),
        Ok(Err(DirectoryError::Broken(why))) => why,
        Ok(result) => return result,
    };
    let Some(driver) = driver.take() else { return Err(DirectoryError::Broken(why)) };
    // If the driver has already stopped, its result gives the cause.
    driver.abort();
    Err(match driver.await {
        Err(ended) if ended.is_panic() => DirectoryError::NotLdap,
        Ok(Err(error)) => connection_error(error),
        Ok(Ok(())) => DirectoryError::Broken("the server closed the connection".to_owned()),
        Err(_) => DirectoryError::Broken(why),
    })
}

fn connection_error(error: LdapError) -> DirectoryError {
    match error {
        // Decoding errors have the kind `Other`. Connection errors all have more specific kinds.
        LdapError::Io { source } if source.kind() == ErrorKind::Other => DirectoryError::NotLdap,
        other => other.into(),
    }
}

/// Builds the TLS configuration. This is done for each connection, because CA certificates can be renewed while a
/// router runs.
fn tls(config: &Config) -> Result<Arc<ClientConfig>, DirectoryError> {
    let mut roots = RootCertStore::empty();
    let needed = !config.plaintext || config.urls.iter().any(|url| url.starts_with("ldaps:"));
    if needed {
        let path = config.ca.as_deref().unwrap_or(Path::new(SYSTEM_ROOTS));
        let failed = |why: String| DirectoryError::Roots { path: PathBuf::from(path), why };
        let pem = std::fs::read(path).map(hansard_text::utf8).map_err(|error| failed(error.to_string()))?;
        // Skip the certificates in the bundle that cannot be parsed.
        roots.add_parsable_certificates(CertificateDer::pem_slice_iter(&pem).flatten());
        if roots.is_empty() {
            return Err(failed("the file contains no certificates".to_owned()));
        }
    }
    let client = ClientConfig::builder_with_provider(Arc::new(aws_lc_rs::default_provider()));
    let client =
        client.with_safe_default_protocol_versions().map_err(|error| DirectoryError::Broken(error.to_string()))?;
    Ok(Arc::new(client.with_root_certificates(roots).with_no_client_auth()))
}
