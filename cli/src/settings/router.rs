//! The settings of `hansard router`, and their conversion to a `RouterConfig`.

use std::path::PathBuf;

use anyhow::{Result, bail};
use hansard_router::{CallConfig, Capacity, Hidden, LdapConfig, MessageRates, Rates, RouterConfig, SignInConfig};
use hansard_runtime::net::TlsPaths;

use super::table::settings;
use crate::settings;

settings! {
    /// The settings of a router.
    pub(crate) RouterSettings {
        name: Option<String>, "NAME", "", "The router's display name [default: the host name]";
        site: String, "SITE", "default", "The router's site. Clients are offered alternative routers at the same site first";
        grpc_listen: String, "HOST:PORT", "127.0.0.1:7500", "The listen address for gRPC clients";
        ws_listen: String, "HOST:PORT", "127.0.0.1:7501", "The listen address for the web client, the HTTP API and WebSocket clients (/v1/connect)";
        metrics_listen: String, "HOST:PORT", "127.0.0.1:7502", "The plaintext listen address for /metrics, /livez, /readyz, /startupz and gRPC health checks";
        advertise_grpc: Option<String>, "URL", "", "This router's gRPC URL, offered to clients as an alternative to their current router [default: derived from `grpc_listen`]";
        advertise_ws: Option<String>, "URL", "", "This router's WebSocket URL, offered to clients as an alternative to their current router, such as wss://chat.example.com/v1/connect [default: derived from `ws_listen`]";
        public_url: Option<String>, "URL", "", "The URL of the web client, such as https://chat.example.com. Required behind a proxy that terminates TLS [default: taken from each request]";
        trusted_proxies: Vec<String>, "ADDRESS|CIDR,...", "", "Comma-separated addresses or networks of reverse proxies, such as 10.0.0.0/24. Requests from them count towards the limits of the client address in X-Forwarded-For, which each proxy must set or append to [default: the header is ignored]";
        proxy_protocol_from: Vec<String>, "ADDRESS|CIDR,...", "", "Comma-separated addresses or networks of TCP load balancers, such as 10.0.0.0/24. Their connections to `grpc_listen` and `ws_listen` must start with a PROXY protocol header (version 1 or 2), which gives the client's address [default: the PROXY protocol is off]";
        grpc_reflection: bool, "BOOL", "false", "Enable gRPC reflection for tools such as grpcurl. Reflection requires no token";
        nodes: Vec<String>, "HOST:PORT,...", "", "Comma-separated addresses of one or more nodes. The router discovers the others";
        reach: Vec<String>, "ADVERTISED=HOST:PORT,...", "", "Comma-separated address overrides for nodes that this process cannot reach at their advertised address, such as node3.example.com:7400=10.1.0.7:7400";
        jwks: String, "FILE|URL", "", "The public keys for verifying tokens: a JWKS file or an HTTPS URL. HTTP is allowed only on loopback [default: discovered from the issuer if `oidc_client_id` is set]";
        jwks_ca: Option<PathBuf>, "FILE", "", "CA certificates (PEM) for verifying the JWKS server and the issuer [default: the system's CAs]";
        issuer: String, "URL", "", "The required token issuer (the `iss` claim)";
        audience: String, "NAME", "hansard", "The required token audience (the `aud` claim)";
        person_claim: String, "CLAIM", "sub", "The claim that identifies a user; use `oid` with Entra ID. Users previously identified by `sub` keep their accounts";
        operator_claim: String, "CLAIM", "roles", "The claim that identifies operators. Use dots for nested claims, as in realm_access.roles";
        operator_values: Vec<String>, "VALUE,...", "operator", "Comma-separated values of `operator_claim` that grant the operator role";
        zone: String, "ZONE", "inside", "The router's network zone: `inside`, or `dmz` to also allow external users to sign in";
        company: String, "NAME", "", "The company name shown on the sign-in page, in the sidebar and in the browser tab";
        company_logo: Option<PathBuf>, "FILE", "", "The logo shown beside the company name: a PNG, JPEG or SVG file of at most 64 KiB. It is public, and is read at start-up";
        oidc_client_id: Option<String>, "ID", "", "The OIDC client id. Setting it enables single sign-on through the issuer";
        oidc_client_secret: Hidden, "SECRET", "", "The OIDC client secret";
        oidc_name: Option<String>, "NAME", "", "The identity provider's name on the sign-in page [default: derived from the issuer URL]";
        oidc_scopes: Vec<String>, "SCOPE,...", "openid,profile,email", "Comma-separated OIDC scopes to request";
        oidc_require: Vec<String>, "CLAIM=VALUE,...", "", "Comma-separated claims that a user must have to sign in, such as hd=example.com";
        passwords: Option<bool>, "BOOL", "", "Allow sign-in with local passwords and passkeys. If true, `issuer` and `jwks` are optional [default: true unless `oidc_client_id` or `ldap_urls` is set]";
        ldap_urls: Vec<String>, "URL,...", "", "Comma-separated LDAP servers, tried in order, such as ldaps://dc1.example.com. An ldap:// URL uses StartTLS. Omit `issuer` and `jwks` to use only LDAP for sign-in";
        ldap_base: String, "DN", "", "The base DN for user and group searches, such as dc=example,dc=com";
        ldap_user: String, "DN", "", "The bind account: a DN, or an Active Directory account name. It should have read access only";
        ldap_password: Hidden, "PASSWORD", "", "The password of the bind account";
        ldap_ca: Option<PathBuf>, "FILE", "", "CA certificates (PEM) for verifying the LDAP servers [default: the system's CAs]";
        ldap_plaintext: bool, "BOOL", "false", "Use ldap:// without StartTLS. WARNING: anyone on the network path can read users' passwords";
        ldap_people: Option<String>, "FILTER", "", "An LDAP filter that selects the users who can sign in [default: all]";
        ldap_groups: Option<String>, "FILTER", "", "An LDAP filter that selects the groups to sync. An empty value syncs none [default: all]";
        ldap_operators: Option<String>, "FILTER", "", "An LDAP filter that selects operators, such as (memberOf=cn=chat-operators,dc=example,dc=com). In Active Directory, memberOf:1.2.840.113556.1.4.1941:= includes nested groups";
        ldap_id: Option<String>, "ATTRIBUTE", "", "The attribute that permanently identifies a user. Its value must match `person_claim` and the SCIM externalId, if you use those [default: objectGUID in Active Directory, otherwise entryUUID]";
        ldap_user_name: Option<String>, "ATTRIBUTE", "", "The attribute that holds the sign-in name [default: userPrincipalName or sAMAccountName in Active Directory, otherwise uid]";
        ldap_look_seconds: u64, "SECONDS", "30", "The interval between LDAP syncs, which pick up new, changed and removed users";
        ldap_most_leavers: usize, "N", "50", "The maximum number of users that LDAP or SCIM can deactivate per hour, capped at half of all users if there are more than 20. Above the limit, deactivations pause until an operator allows them";
        ldap_wrong_passwords: u32, "N", "3", "The number of wrong passwords per account that are passed to LDAP before a 30-minute pause. Set it below half of the directory's lockout threshold";
        browser_session_hours: u64, "HOURS", "336", "How long a browser stays signed in";
        demo_people: Vec<String>, "NAME,...", "", "Demo accounts that anyone can sign in to without a password. The first is an operator. Allowed only on loopback";
        tls_cert: Option<PathBuf>, "FILE", "", "The router's certificate for connections to nodes, a PEM chain with the DNS name router.hansard.internal";
        tls_key: Option<PathBuf>, "FILE", "", "The private key (PEM) for `tls_cert`";
        tls_ca: Option<PathBuf>, "FILE", "", "CA certificates (PEM) for verifying nodes and routers";
        client_tls_cert: Option<PathBuf>, "FILE", "", "The certificate presented to clients, a PEM chain. Without it, client connections use plaintext";
        client_tls_key: Option<PathBuf>, "FILE", "", "The private key (PEM) for `client_tls_cert`";
        allow_plaintext: bool, "BOOL", "false", "Allow plaintext on non-loopback addresses. WARNING: anyone on the network path can read tokens and messages";
        files: Option<String>, "PLACE", "", "The store for attached files: a directory shared by all routers and workers, or s3://BUCKET/PREFIX?region=REGION with credentials in AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY [default: uploads are disabled]";
        site_files: Vec<String>, "SITE=PLACE,...", "", "Comma-separated stores for the files of confined shards, such as paris=s3://acme-paris/files?region=eu-west-3. A confined shard uses the store of its first site in alphabetical order";
        files_max_bytes: u64, "BYTES", "268435456", "The maximum size of an uploaded file";
        disable_presence: bool, "BOOL", "false", "Ignore the presence and typing indicators of this router's clients. They are not recorded, so users could signal with them";
        call_url: Option<String>, "URL", "", "The URL template for new meetings, such as https://meet.example.com/{meeting} for Jitsi. The provider must accept any meeting name. Hansard does not record calls [default: no meetings are created]";
        call_link_hosts: Vec<String>, "HOST,...", "", "Comma-separated hosts whose meeting links users can start a call with, such as `teams.microsoft.com,*.zoom.us`";
        call_with_outsiders: bool, "BOOL", "false", "Allow calls in rooms with external users";
        call_jitsi_app_id: String, "ID", "", "The app_id of the Jitsi server at `call_url`, if it requires tokens";
        call_jitsi_secret: Hidden, "SECRET", "", "The Jitsi app_secret, at least 32 bytes";
        rings_bytes: usize, "BYTES", "268435456", "Memory for caching the recent entries of all rooms that clients follow";
        cached_people: usize, "N", "65536", "The number of user ids to cache, at about 170 bytes each, so that reconnecting needs no node lookup. The older half is evicted at once, so use twice this router's number of users";
        cached_tokens: usize, "N", "65536", "The number of verified tokens to cache, at about 70 bytes each; size it like `cached_people`. The same number of cluster-issued credentials is also cached, each with its account";
        presences: usize, "N", "131072", "The number of users whose presence is tracked, including users on other routers, at about 130 bytes each. This router shows no presence for additional users";
        presence_followers: usize, "N", "512", "Send presence updates only in rooms that at most this many sessions follow on this router. Each update costs one frame per session";
        drain_seconds: u64, "SECONDS", "20", "The time that clients get to move to other routers when this router shuts down";
        messages_per_second: u32, "N", "20", "The average message rate allowed per account in browsers, with bursts of 20 times as many. Faster senders must wait. 0 means unlimited";
        program_messages_per_second: u32, "N", "0", "Like `messages_per_second`, but for non-browser tokens, such as those of bots and scripts. 0 means unlimited";
        rates: Rates, "table", "", "Rate limits, as a TOML table. Can only be set in the settings file [default: see the protocol documentation]";
        log: Option<String>, "FILTER", "", "The log filter, such as info or info,hansard_router=debug [default: info]";
        otlp_endpoint: Option<String>, "URL", "", "The OTLP collector, such as http://collector:4317 for gRPC or http://collector:4318 for HTTP [default: from the OpenTelemetry environment variables]";
        otlp_signals: Vec<String>, "SIGNAL,...", "", "Which of traces, metrics and logs to send to the OTLP collector [default: traces, and those that the OpenTelemetry environment variables ask for]";
    }
    renamed {
        ldap_sync_seconds: formerly, "ldap_look_seconds";
        ldap_max_deprovisioned: formerly, "ldap_most_leavers";
    }
}

pub(crate) fn config(settings: &mut RouterSettings) -> Result<RouterConfig> {
    let name = settings::own_name(&mut settings.name)?;
    let settings = &*settings;
    let client_tls = match (&settings.client_tls_cert, &settings.client_tls_key) {
        (None, None) => None,
        (Some(cert), Some(key)) => Some(TlsPaths::public(cert, key)),
        _ => bail!(
            "bad configuration: set both client_tls_cert and client_tls_key (--client-tls-cert, --client-tls-key), \
             or neither"
        ),
    };
    Ok(RouterConfig {
        name,
        site: settings.site.clone(),
        grpc_listen: settings.grpc_listen.clone(),
        ws_listen: settings.ws_listen.clone(),
        metrics_listen: settings.metrics_listen.clone(),
        advertise_grpc: settings.advertise_grpc.clone(),
        advertise_ws: settings.advertise_ws.clone(),
        grpc_reflection: settings.grpc_reflection,
        disable_presence: settings.disable_presence,
        nodes: settings.nodes.clone(),
        tls: settings::mutual_tls(&settings.tls_cert, &settings.tls_key, &settings.tls_ca)?,
        client_tls,
        allow_plaintext: settings.allow_plaintext,
        trusted_proxies: settings.trusted_proxies.clone(),
        proxy_protocol_from: settings.proxy_protocol_from.clone(),
        jwks: settings.jwks.clone(),
        jwks_ca: settings.jwks_ca.clone(),
        issuer: settings.issuer.clone(),
        audience: settings.audience.clone(),
        person_claim: settings.person_claim.clone(),
        operator_claim: settings.operator_claim.clone(),
        operator_values: settings.operator_values.clone(),
        zone: settings.zone.clone(),
        sign_in: SignInConfig {
            company: settings.company.clone(),
            company_logo: settings.company_logo.clone(),
            public_url: settings.public_url.clone(),
            oidc_client_id: settings.oidc_client_id.clone(),
            oidc_client_secret: settings.oidc_client_secret.clone(),
            oidc_name: settings.oidc_name.clone(),
            oidc_scopes: settings.oidc_scopes.clone(),
            oidc_require: settings.oidc_require.clone(),
            passwords: settings.passwords,
            browser_session_hours: settings.browser_session_hours,
            demo_people: settings.demo_people.clone(),
            ldap: LdapConfig {
                urls: settings.ldap_urls.clone(),
                plaintext: settings.ldap_plaintext,
                ca: settings.ldap_ca.clone(),
                user: settings.ldap_user.clone(),
                password: settings.ldap_password.clone(),
                base: settings.ldap_base.clone(),
                people: settings.ldap_people.clone(),
                groups: settings.ldap_groups.clone(),
                id: settings.ldap_id.clone(),
                user_name: settings.ldap_user_name.clone(),
                operators: settings.ldap_operators.clone(),
                look_seconds: settings.ldap_look_seconds,
                most_leavers: settings.ldap_most_leavers,
                wrong_passwords: settings.ldap_wrong_passwords,
            },
        },
        files: settings.files.clone(),
        site_files: settings.site_files.clone(),
        files_max_bytes: settings.files_max_bytes,
        calls: CallConfig {
            url: settings.call_url.clone(),
            link_hosts: settings.call_link_hosts.clone(),
            with_outsiders: settings.call_with_outsiders,
            jitsi_app_id: settings.call_jitsi_app_id.clone(),
            jitsi_secret: settings.call_jitsi_secret.clone(),
        },
        rates: settings.rates,
        message_rates: MessageRates {
            browsers: settings.messages_per_second,
            programs: settings.program_messages_per_second,
        },
        rings_bytes: settings.rings_bytes,
        capacity: Capacity {
            cached_people: settings.cached_people,
            cached_tokens: settings.cached_tokens,
            presences: settings.presences,
            presence_followers: settings.presence_followers,
        },
        drain_seconds: settings.drain_seconds,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn default_settings_match_default_router_config() {
        let mut settings = RouterSettings { name: Some("router1".to_owned()), ..RouterSettings::default() };
        let actual = serde_json::to_value(config(&mut settings).unwrap()).unwrap();
        let required = ["name", "site", "grpc_listen", "ws_listen", "metrics_listen", "nodes", "jwks", "issuer"];
        let required: serde_json::Map<_, _> =
            required.iter().map(|key| ((*key).to_owned(), actual[key].clone())).collect();
        let expected: RouterConfig = serde_json::from_value(required.into()).unwrap();
        assert_eq!(actual, serde_json::to_value(expected).unwrap());
    }
}
