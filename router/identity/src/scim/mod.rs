//! SCIM 2.0 (RFC 7643 and 7644): the company's directory provisions users and groups, using a token with the scope
//! `provision`.
//!
//! A SCIM user is an account that has a user name. Users who leave the directory are locked out, never deleted. The
//! HTTP server's only entry point is [`handle`].

mod approval;
mod error;
mod find;
mod groups;
mod linking;
mod patch;
mod path;
mod query;
mod schema;
mod users;

use bytes::Bytes;
use futures_util::future::BoxFuture;
use hansard_domain::RequestId;
use hansard_domain::meta::identity::{Account, AccountAction};
use hansard_proto::cluster::v1 as wire;
use hansard_proto::cluster::v1::node_call::Call;
use hansard_proto::cluster::v1::node_reply::Outcome;
use hansard_proto::rpc::Status;
use hansard_proto::status;
use hansard_router_base::directory::Target;
use hansard_router_base::principal::Principal;
use hansard_router_base::{convert, reason, refuse};
use http::{HeaderMap, Method, Request, Response, StatusCode, header};
use serde_json::{Map, Value, json};
use tonic::Code;

use crate::context::Identity;
pub use error::Refused;
use query::Query;

/// The path prefix of the SCIM endpoints.
pub(crate) const PREFIX: &str = "/scim/v2";
/// The maximum size of a request body, in bytes. It fits more than 1,000 group members.
pub const BODY_BYTES: usize = 1 << 20;
/// The maximum number of resources in a page.
const MAX_COUNT: u32 = 1_000;
/// The number of resources in a page if the request gives no `count`.
const DEFAULT_COUNT: usize = 100;

/// The context of one request: its caller, and the base URL that it used.
pub struct Scim<'a> {
    identity: &'a Identity,
    who: Principal,
    /// The URL of [`PREFIX`].
    base: String,
}

#[derive(Default)]
struct ScimResponse {
    status: u16,
    body: Option<Value>,
    version: Option<String>,
    location: Option<String>,
}

/// Handles a request whose path begins with [`PREFIX`]. `who` is the result of authenticating the request.
///
/// The future is boxed here, so that it is compiled with this crate, which is optimised less than its caller.
#[inline(never)]
pub fn handle(
    identity: &Identity,
    who: Result<Principal, Status>,
    request: Request<Bytes>,
) -> BoxFuture<'_, Response<Bytes>> {
    Box::pin(respond(identity, who, request))
}

async fn respond(identity: &Identity, who: Result<Principal, Status>, request: Request<Bytes>) -> Response<Bytes> {
    let scim_response = match who.and_then(|who| Scim::of(identity, who, request.headers())) {
        Ok(scim) => scim.serve(&request).await,
        Err(status) => Err(status.into()),
    };
    let scim_response = scim_response.unwrap_or_else(|refused| ScimResponse {
        status: refused.status,
        body: Some(refused.body()),
        ..ScimResponse::default()
    });
    let mut response = Response::builder().status(StatusCode::from_u16(scim_response.status).unwrap_or_default());
    let headers = [(header::ETAG, scim_response.version), (header::LOCATION, scim_response.location)];
    for (name, value) in headers.into_iter().filter_map(|(name, value)| Some((name, value?))) {
        response = response.header(name, value);
    }
    if scim_response.status == 401 {
        response = response.header(header::WWW_AUTHENTICATE, "Bearer");
    }
    if scim_response.body.is_some() {
        response = response.header(header::CONTENT_TYPE, "application/scim+json");
    }
    let body = scim_response.body.map(|body| body.to_string().into()).unwrap_or_default();
    response.body(body).expect("ids and numbers are valid in headers")
}

impl<'a> Scim<'a> {
    /// Creates a context for provisioning through another protocol, such as LDAP.
    pub fn by(identity: &'a Identity, who: Principal) -> Self {
        Self { identity, who, base: String::new() }
    }

    fn of(identity: &'a Identity, who: Principal, headers: &HeaderMap) -> Result<Self, Status> {
        if !who.scopes.provision {
            let text = "this requires a token with the scope \"provision\": ask an operator to create one";
            let refused = status::new(Code::PermissionDenied, reason::SCOPE_MISSING, text);
            identity.refusals.add(&who, &refused);
            return Err(refused);
        }
        let host = headers.get(header::HOST).and_then(|host| host.to_str().ok()).unwrap_or_default();
        let base_url = base_url(identity.public_url.as_deref(), &identity.advertise_ws, host);
        Ok(Self { identity, who, base: format!("{base_url}{PREFIX}") })
    }
}

/// Returns the base URL at which a directory reaches this router: the configured URL, or else a URL built from the
/// request's host.
fn base_url(public_url: Option<&str>, advertise_ws: &str, host: &str) -> String {
    let own = advertise_ws.replacen("ws", "http", 1);
    let own = own.strip_suffix("/v1/connect").unwrap_or(&own);
    match (public_url, own.split_once("://")) {
        (Some(url), _) => url.to_owned(),
        (None, Some((scheme, _))) if !host.is_empty() => format!("{scheme}://{host}"),
        _ => own.to_owned(),
    }
}

impl Scim<'_> {
    async fn serve(&self, request: &Request<Bytes>) -> Result<ScimResponse, Refused> {
        let path = request.uri().path();
        let path: Vec<&str> =
            path.strip_prefix(PREFIX).unwrap_or(path).split('/').filter(|part| !part.is_empty()).collect();
        let if_match =
            request.headers().get(header::IF_MATCH).and_then(|value| value.to_str().ok()).unwrap_or_default();
        let query = Query::parse(&parameters(request.uri().query().unwrap_or_default()))?;
        let body = || object(request.body());
        let method = request.method();
        Ok(match (method.as_str(), &path[..]) {
            ("GET", ["ServiceProviderConfig"]) => ScimResponse::of(schema::config(&self.base)),
            ("GET", ["ResourceTypes"]) => ScimResponse::all(schema::types(&self.base)),
            ("GET", ["Schemas"]) => ScimResponse::all(schema::schemas(&self.base)),
            ("GET", ["ResourceTypes", id]) => ScimResponse::one_of(schema::types(&self.base), id)?,
            ("GET", ["Schemas", id]) => ScimResponse::one_of(schema::schemas(&self.base), id)?,
            ("GET", ["Users"]) => ScimResponse::of(self.list_users(&query).await?),
            ("POST", ["Users", ".search"]) => ScimResponse::of(self.list_users(&Query::parse(&body()?)?).await?),
            ("POST", ["Users"]) => self.user_created_response(&self.create_user(body()?).await?, &query),
            ("GET", ["Users", id]) => self.user_response(&self.user(id).await?, &query),
            ("PUT", ["Users", id]) => self.user_response(&self.replace_user(id, body()?, if_match).await?, &query),
            ("PATCH", ["Users", id]) => self.user_response(&self.patch_user(id, &body()?, if_match).await?, &query),
            ("DELETE", ["Users", id]) => self.delete_user(id, if_match).await.map(|()| ScimResponse::no_content())?,
            ("GET", ["Groups"]) => ScimResponse::of(self.list_groups(&query).await?),
            ("POST", ["Groups", ".search"]) => ScimResponse::of(self.list_groups(&Query::parse(&body()?)?).await?),
            ("POST", ["Groups"]) => self.group_response(&self.create_group(&body()?).await?, &query, 201).await?,
            ("GET", ["Groups", id]) => self.group_response(&self.group(id).await?, &query, 200).await?,
            ("PUT", ["Groups", id]) => {
                self.group_response(&self.replace_group(id, &body()?, if_match).await?, &query, 200).await?
            }
            ("PATCH", ["Groups", id]) => {
                let group = self.patch_group(id, &body()?, if_match).await?;
                match group.is_large() && !query.names_attributes() {
                    // RFC 7644, 3.5.2 allows a response without the group, which is what Microsoft asks for.
                    true => ScimResponse { version: Some(group.version()), ..ScimResponse::no_content() },
                    false => self.group_response(&group, &query, 200).await?,
                }
            }
            ("DELETE", ["Groups", id]) => self.delete_group(id, if_match).await.map(|()| ScimResponse::no_content())?,
            ("POST", [".search"]) => ScimResponse::of(self.search(Query::parse(&body()?)?).await?),
            ("POST", ["Bulk"]) | (_, ["Me"]) => {
                return Err(Refused { status: 501, kind: None, detail: "this endpoint is not supported".to_owned() });
            }
            (_, ["Users" | "Groups" | "Schemas" | "ResourceTypes" | "ServiceProviderConfig", ..]) => {
                return Err(not_allowed(method));
            }
            _ => return Err(Refused::not_found("such path")),
        })
    }

    /// Searches users and then groups, as one list. A filter that is invalid for one type may be valid for the other.
    async fn search(&self, mut query: Query) -> Result<Value, Refused> {
        let (start, people) = (query.start, self.list_users(&query).await);
        let (mut total, mut resources) = people.as_ref().map(query::parts).unwrap_or_default();
        query.start = start.saturating_sub(total).max(1);
        query.count -= resources.len();
        match (self.list_groups(&query).await, people) {
            (Ok(groups), _) => {
                let (count, shown) = query::parts(&groups);
                total += count;
                resources.extend(shown);
            }
            (Err(refused), Err(_)) => return Err(refused),
            (Err(_), Ok(_)) => {}
        }
        Ok(query::list(total, start, resources))
    }

    fn user_response(&self, user: &users::User, query: &Query) -> ScimResponse {
        ScimResponse { version: Some(Self::user_version(user)), ..ScimResponse::of(self.show_user(user, query)) }
    }

    fn user_created_response(&self, user: &users::User, query: &Query) -> ScimResponse {
        self.user_response(user, query).created()
    }

    async fn group_response(&self, group: &groups::Group, query: &Query, status: u16) -> Result<ScimResponse, Refused> {
        let response =
            ScimResponse { version: Some(group.version()), ..ScimResponse::of(self.show_group(group, query).await?) };
        Ok(if status == 201 { response.created() } else { response })
    }

    async fn call_meta(&self, call: Call) -> Result<Outcome, Refused> {
        Ok(self.identity.upstream.call(Some(&self.who), Target::Meta, call).await?)
    }

    async fn change(&self, request: RequestId, action: &AccountAction) -> Result<wire::MetaChanged, Status> {
        self.identity.accounts().change(Some(&self.who), request, action).await
    }

    /// Generates a new request id. Providers send none, so a repeated request simply finds the result of the first.
    fn new_request_id(&self) -> RequestId {
        RequestId::from_bytes(self.identity.entropy.id())
    }
}

impl ScimResponse {
    fn of(body: Value) -> Self {
        Self { status: 200, body: Some(body), ..Self::default() }
    }

    fn all(resources: Vec<Value>) -> Self {
        Self::of(query::list(resources.len(), 1, resources))
    }

    fn one_of(resources: Vec<Value>, id: &str) -> Result<Self, Refused> {
        let found = resources.into_iter().find(|one| one["id"].as_str().is_some_and(|it| it.eq_ignore_ascii_case(id)));
        found.map(Self::of).ok_or_else(|| Refused::not_found("resource with this id"))
    }

    fn no_content() -> Self {
        Self { status: 204, ..Self::default() }
    }

    fn created(self) -> Self {
        let location = self.body.as_ref().and_then(|body| body["meta"]["location"].as_str()).map(str::to_owned);
        Self { status: 201, location, ..self }
    }
}

/// Runs all request parsers, for fuzzing.
pub fn read(filter: &str, change: &str) -> Result<(), Refused> {
    let query = Query::parse(&Map::from_iter([("filter".to_owned(), filter.into())]))?;
    let mut resource = object(br#"{"userName": "ann", "emails": [{"type": "work", "value": "a"}]}"#)?;
    patch::operations(&object(change.as_bytes())?)?.iter().try_for_each(|one| one.apply(&mut resource))?;
    query.matches(&resource);
    query.project(resource);
    Ok(())
}

/// Adds the attributes that all resources have: `schemas`, `id` and `meta`.
fn add_common_attributes(
    resource: &mut Map<String, Value>,
    schemas: Value,
    kind: &str,
    id: &str,
    row: &Account,
    version: &str,
    base: &str,
) {
    let time = |us: i64| convert::timestamp(us).to_string();
    resource.insert("schemas".to_owned(), schemas);
    resource.insert("id".to_owned(), id.into());
    let meta = json!({
        "resourceType": kind,
        "created": time(row.created_us),
        "lastModified": time(row.changed_us),
        "location": format!("{base}/{kind}s/{id}"),
        "version": version,
    });
    resource.insert("meta".to_owned(), meta);
}

/// Checks the `If-Match` precondition. `if_match` is the header's value, or empty if there is none.
fn check_version(if_match: &str, version: &str) -> Result<(), Refused> {
    if if_match.is_empty() || if_match.split(',').any(|one| one.trim() == "*" || one.trim() == version) {
        return Ok(());
    }
    Err(Refused {
        status: 412,
        kind: None,
        detail: format!("the resource has changed: its current version is {version}"),
    })
}

fn parameters(query: &str) -> Map<String, Value> {
    let pairs = query.split('&').filter_map(|pair| pair.split_once('='));
    pairs.map(|(name, value)| (decoded(name), decoded(value).into())).collect()
}

fn decoded(text: &str) -> String {
    let (mut out, mut rest) = (Vec::with_capacity(text.len()), text.as_bytes());
    while let Some((first, more)) = rest.split_first() {
        rest = more;
        let hex = more.first_chunk::<2>().and_then(|hex| u8::from_str_radix(std::str::from_utf8(hex).ok()?, 16).ok());
        match (first, hex) {
            (b'%', Some(byte)) => {
                out.push(byte);
                rest = &more[2..];
            }
            (b'+', _) => out.push(b' '),
            (byte, _) => out.push(*byte),
        }
    }
    String::from_utf8_lossy(&out).into_owned()
}

fn object(body: &[u8]) -> Result<Map<String, Value>, Refused> {
    serde_json::from_slice(body)
        .map_err(|error| Refused::bad("invalidSyntax", format!("the body is not a JSON object: {error}")))
}

fn not_allowed(method: &Method) -> Refused {
    Refused { status: 405, kind: None, detail: format!("{method} is not allowed on this path") }
}

fn unexpected_response() -> Refused {
    refuse::unexpected_response().into_status().into()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn query_parameters_are_percent_and_plus_decoded() {
        let found = parameters("filter=userName+eq%20%22a%2Bb%25%22&count=%zz&x");
        assert_eq!(found["filter"], "userName eq \"a+b%\"");
        assert_eq!((found["count"].as_str(), found.len()), (Some("%zz"), 2));
    }

    #[test]
    fn base_url_prefers_public_url_then_request_host() {
        let own = "ws://127.0.0.1:7501/v1/connect";
        assert_eq!(base_url(Some("https://chat.example.com"), own, "10.0.0.1:7501"), "https://chat.example.com");
        assert_eq!(base_url(None, own, "chat:7501"), "http://chat:7501");
        assert_eq!(base_url(None, own, ""), "http://127.0.0.1:7501");
    }

    #[test]
    fn if_match_must_list_the_current_version() {
        assert!(check_version("", "W/\"1\"").is_ok() && check_version("W/\"0\", W/\"1\"", "W/\"1\"").is_ok());
        assert_eq!(check_version("W/\"0\"", "W/\"1\"").unwrap_err().status, 412);
    }
}
