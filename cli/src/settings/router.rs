//! The settings of `hansard router`, and the `RouterConfig` that they give.

use std::path::PathBuf;

use anyhow::{Result, bail};
use hansard_router::{CallConfig, Capacity, Hidden, LdapConfig, MessageRates, Rates, RouterConfig, SignInConfig};
use hansard_runtime::net::TlsPaths;

use super::table::settings;
use crate::settings;

settings! {
    /// What a router can be told.
    pub(crate) RouterSettings {
        name: Option<String>, "NAME", "", "The router's name, for people [default: the host's name]";
        site: String, "SITE", "default", "The site where the router stands; clients are told of routers at their own site first";
        grpc_listen: String, "HOST:PORT", "127.0.0.1:7500", "Where to listen for clients that speak gRPC";
        ws_listen: String, "HOST:PORT", "127.0.0.1:7501", "Where to listen for browsers, for calls by HTTP, and for clients that speak WebSocket, at /v1/connect";
        metrics_listen: String, "HOST:PORT", "127.0.0.1:7502", "Where to listen for probes and scrapes, in plaintext: /metrics, /livez, /readyz, /startupz, gRPC health";
        advertise_grpc: Option<String>, "URL", "", "The URL under which clients reach this router, told to them as an alternate [default: made of grpc-listen]";
        advertise_ws: Option<String>, "URL", "", "The URL under which clients reach this router's WebSocket, such as wss://chat.example.com/v1/connect, told to them as an alternate [default: made of ws-listen]";
        public_url: Option<String>, "URL", "", "Where browsers find this router, such as https://chat.example.com; needed where something before it encrypts [default: whatever they ask for]";
        grpc_reflection: bool, "BOOL", "false", "Answer gRPC reflection, by which tools such as grpcurl learn services and messages; asks for no token";
        nodes: Vec<String>, "HOST:PORT,...", "", "Nodes of the cluster, separated by commas; some suffice, they know the others";
        reach: Vec<String>, "ADVERTISED=HOST:PORT,...", "", "How this process gets to nodes that it does not reach at the address that they advertise, separated by commas, such as node3.example.com:7400=10.1.0.7:7400";
        jwks: String, "FILE|URL", "", "The keys that tokens may be signed by: a JWKS file, or an https URL of one; http on loopback only [default: with oidc-client-id, what the issuer names]";
        jwks_ca: Option<PathBuf>, "FILE", "", "The authorities that the certificates of an https JWKS and of the issuer must come from, PEM [default: the machine's]";
        issuer: String, "URL", "", "Who must have issued a token: its iss claim";
        audience: String, "NAME", "hansard", "Whom a token must be for: its aud claim";
        person_claim: String, "CLAIM", "sub", "The claim that names a person; whoever was known by sub before stays the same person. With Entra ID: oid";
        operator_claim: String, "CLAIM", "roles", "The claim that says who is an operator; dots lead into others, as in realm_access.roles";
        operator_values: Vec<String>, "VALUE,...", "operator", "The values of that claim that mean operator, separated by commas";
        zone: String, "ZONE", "inside", "Where the router stands: inside, or dmz, where people from outside the company sign in as well";
        company: String, "NAME", "", "The company's name, for the sign-in page";
        oidc_client_id: Option<String>, "ID", "", "What the issuer calls this application: people sign in there";
        oidc_client_secret: Hidden, "SECRET", "", "The application's secret at the issuer";
        oidc_name: Option<String>, "NAME", "", "What people call the issuer, for the sign-in page [default: told by the issuer's URL]";
        oidc_scopes: Vec<String>, "SCOPE,...", "openid,profile,email", "What the issuer is asked for, separated by commas";
        oidc_require: Vec<String>, "CLAIM=VALUE,...", "", "Claims that whoever signs in must have, separated by commas, such as hd=example.com";
        passwords: Option<bool>, "BOOL", "", "Whether people sign in by a password or passkey of their own, too; if so, issuer and jwks may be left out [default: without oidc-client-id and ldap-urls]";
        ldap_urls: Vec<String>, "URL,...", "", "The company's directory, where people have their passwords, separated by commas and tried in turn: ldaps://dc1.example.com; an ldap:// address is encrypted by StartTLS. Without issuer and jwks people come by it alone";
        ldap_base: String, "DN", "", "Below what people and groups are in the directory, such as dc=example,dc=com";
        ldap_user: String, "DN", "", "As whom the directory is read: an account's DN, or its name in Active Directory, that may do nothing else";
        ldap_password: Hidden, "PASSWORD", "", "That account's password";
        ldap_ca: Option<PathBuf>, "FILE", "", "The authorities that the directory's certificates must come from, PEM [default: the machine's]";
        ldap_plaintext: bool, "BOOL", "false", "Speak ldap:// in plaintext: whoever is on the way reads everybody's passwords";
        ldap_people: Option<String>, "FILTER", "", "An LDAP filter that fits the people who are let in [default: all]";
        ldap_groups: Option<String>, "FILTER", "", "An LDAP filter that fits the groups that are taken over; empty for none [default: all]";
        ldap_operators: Option<String>, "FILTER", "", "An LDAP filter that fits operators, such as (memberOf=cn=chat-operators,dc=example,dc=com); in Active Directory memberOf:1.2.840.113556.1.4.1941:= counts groups within groups, too";
        ldap_id: Option<String>, "ATTRIBUTE", "", "The attribute that names people for good; what person-claim and SCIM's externalId say, where those are used, too [default: objectGUID in Active Directory, else entryUUID]";
        ldap_user_name: Option<String>, "ATTRIBUTE", "", "The attribute that people sign in with [default: userPrincipalName in Active Directory, where sAMAccountName is taken as well, else uid]";
        ldap_look_seconds: u64, "SECONDS", "30", "How often it is looked who has come to the directory, changed, or left";
        ldap_most_leavers: usize, "N", "50", "How many people the company's directory may lock out within an hour, by LDAP or SCIM, at most half of a company of more than 20; if more would be, nobody is until an operator says that it is right";
        ldap_wrong_passwords: u32, "N", "3", "How many wrong passwords for one account the directory hears of before there is a pause of half an hour: fewer than half of those after which it locks the account";
        browser_session_hours: u64, "HOURS", "336", "How many hours a browser stays signed in";
        demo_people: Vec<String>, "NAME,...", "", "Names as which everybody may sign in, for a demonstration, the first of them as an operator; on loopback only";
        tls_cert: Option<PathBuf>, "FILE", "", "This router's certificate towards nodes, a PEM chain with the DNS name router.hansard.internal";
        tls_key: Option<PathBuf>, "FILE", "", "The certificate's private key, PEM";
        tls_ca: Option<PathBuf>, "FILE", "", "The authorities that nodes' and routers' certificates come from, PEM";
        client_tls_cert: Option<PathBuf>, "FILE", "", "The certificate that clients see, a PEM chain; without it clients are spoken to in plaintext";
        client_tls_key: Option<PathBuf>, "FILE", "", "The private key of the certificate that clients see, PEM";
        allow_plaintext: bool, "BOOL", "false", "Speak plaintext beyond loopback, where tokens and messages can be read on the way";
        files: Option<String>, "PLACE", "", "Where files are kept that people send: a directory that all routers and workers share, or s3://BUCKET/PREFIX?region=REGION with its keys in AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY [default: no files are taken]";
        files_max_bytes: u64, "BYTES", "268435456", "Bytes of the largest file that is taken";
        call_url: Option<String>, "URL", "", "The link of a new meeting at a provider that makes one for any name, such as https://meet.example.com/{meeting} for a Jitsi. What is said there is not on the record [default: none are made]";
        call_link_hosts: Vec<String>, "HOST,...", "", "The hosts of meetings whose links people may bring to start a call, separated by commas, such as teams.microsoft.com,*.zoom.us";
        call_with_outsiders: bool, "BOOL", "false", "Allow calls in rooms with people from outside the company";
        call_jitsi_app_id: String, "ID", "", "The app_id of the Jitsi at call-url, if it lets people in by tokens alone";
        call_jitsi_secret: Hidden, "SECRET", "", "Its app_secret, at least 32 bytes";
        rings_bytes: usize, "BYTES", "268435456", "Bytes of recent entries of all followed rooms that are kept for their followers";
        cached_people: usize, "N", "65536", "How many people's ids are remembered, so that they come back without a call to a node; about 170 bytes each. The older half is forgotten at once, so give twice the people of this router";
        cached_tokens: usize, "N", "65536", "How many tokens are remembered, likewise, so that their signatures are verified once; about 70 bytes each. As many credentials of the cluster's own are remembered besides, each with its account";
        presences: usize, "N", "131072", "Of how many people presence is remembered, those at other routers included; about 130 bytes each. That of further people is not shown here";
        presence_followers: usize, "N", "512", "Presence is told in rooms that at most so many sessions follow at this router; each change of a member's costs a frame for each of them";
        drain_seconds: u64, "SECONDS", "20", "How many seconds clients may take to move to other routers when this one stops";
        messages_per_second: u32, "N", "20", "How many messages a second one account may write in browsers, on average, and 20 times as many at once after a pause; whoever writes more waits. 0: as many as it likes";
        program_messages_per_second: u32, "N", "0", "The same of an account's programs: bots, imports, and whatever else has another token than a browser. 0: as many as they like";
        rates: Rates, "table", "", "How fast people may go: a table of the file alone [default: see protocol.md]";
        log: Option<String>, "FILTER", "", "What to log, such as info or info,hansard_router=debug [default: info]";
        otlp_endpoint: Option<String>, "URL", "", "An OTLP collector for traces, such as http://collector:4317 for gRPC or http://collector:4318 for HTTP [default: what OpenTelemetry's variables say]";
    }
}

pub(crate) fn config(settings: &mut RouterSettings) -> Result<RouterConfig> {
    let name = settings::own_name(&mut settings.name)?;
    let settings = &*settings;
    let client_tls = match (&settings.client_tls_cert, &settings.client_tls_key) {
        (None, None) => None,
        (Some(cert), Some(key)) => Some(TlsPaths::public(cert, key)),
        _ => bail!(
            "bad configuration: client_tls_cert and client_tls_key (--client-tls-cert, --client-tls-key) go together; give both or none"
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
        nodes: settings.nodes.clone(),
        tls: settings::mutual_tls(&settings.tls_cert, &settings.tls_key, &settings.tls_ca)?,
        client_tls,
        allow_plaintext: settings.allow_plaintext,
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
    fn defaults_are_those_of_a_router() {
        let mut settings = RouterSettings { name: Some("router1".to_owned()), ..RouterSettings::default() };
        let told = serde_json::to_value(config(&mut settings).unwrap()).unwrap();
        let few = ["name", "site", "grpc_listen", "ws_listen", "metrics_listen", "nodes", "jwks", "issuer"];
        let few: serde_json::Map<_, _> = few.iter().map(|key| ((*key).to_owned(), told[key].clone())).collect();
        let standard: RouterConfig = serde_json::from_value(few.into()).unwrap();
        assert_eq!(told, serde_json::to_value(standard).unwrap());
    }
}
