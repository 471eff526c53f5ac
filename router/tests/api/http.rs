//! Tests of JSON calls over plain HTTP, of the web client's files, and of their misuse.

use std::time::Instant;

use crate::support::client::TIMEOUT;
use crate::support::http::{HttpResponse, begin, send_request};
use crate::support::{Carrier, Stage};
use futures_util::future::join_all;
use hansard_domain::limits::MAX_FRAME_BYTES;
use hansard_router::limits::{UNARY_BODY_TIMEOUT, UNARY_CALLS_PER_PERSON};
use tokio::io::AsyncReadExt;

async fn call(stage: &Stage, who: &str, method: &str, body: &str) -> HttpResponse {
    let bearer = format!("Bearer {}", stage.token(who));
    send_request(&stage.router.ws_addr, &format!("POST /v1/call/{method}"), &[("authorization", &bearer)], body).await
}

#[tokio::test(flavor = "multi_thread")]
async fn json_calls_work_and_retry_returns_first_response() {
    let stage = Stage::new().await;
    let create = r#"{"requestId":"00000000-0000-0000-0000-0000000000aB","name":"by hand"}"#;
    let created = call(&stage, "alice", "RoomService/CreateRoom", create).await;
    assert_eq!((created.code, created.headers["content-type"].as_str()), (200, "application/json"), "{created:?}");
    assert_eq!(created.headers["cache-control"], "no-store");
    let room = created.json()["room"]["id"].as_str().unwrap().to_owned();
    let again = call(&stage, "alice", "hansard.v1.RoomService/CreateRoom", create).await;
    assert_eq!(again.json()["room"]["id"], *room);
    let send = format!(r#"{{"requestId":"{:032x}","room":"{room}","text":"hello"}}"#, 7);
    let sent = call(&stage, "alice", "MessageService/SendMessage", &send).await;
    assert_eq!(sent.json()["commit"]["seq"], "2", "{sent:?}");
    let all = call(&stage, "alice", "RoomService/ListRooms", "").await;
    assert_eq!(all.json()["rooms"].as_array().map(Vec::len), Some(1), "an empty body is a request with default fields");
}

#[tokio::test(flavor = "multi_thread")]
async fn refusals_have_matching_http_status_and_reason() {
    let stage = Stage::new().await;
    let address = &stage.router.ws_addr;
    let missing = send_request(address, "POST /v1/call/RoomService/ListRooms", &[], "{}").await;
    assert_eq!((missing.code, missing.reason().as_str()), (401, "TOKEN_MISSING"));
    assert_eq!(missing.headers["www-authenticate"], "Bearer");
    let forged = format!("Bearer {}x", stage.token("alice"));
    let forged =
        send_request(address, "POST /v1/call/RoomService/ListRooms", &[("authorization", &forged)], "{}").await;
    assert_eq!((forged.code, forged.reason().as_str()), (401, "TOKEN_INVALID"));
    let large = format!(r#"{{"name":"{}"}}"#, "x".repeat(MAX_FRAME_BYTES));
    for (method, body, code, reason) in [
        ("RoomService/None", "{}", 501, "METHOD_UNKNOWN"),
        ("SessionService/Connect", "{}", 501, "METHOD_UNKNOWN"),
        ("RoomService/GetRoom", "{", 400, "INVALID_ARGUMENT"),
        ("RoomService/GetRoom", r#"{"rom":"x"}"#, 400, "INVALID_ARGUMENT"),
        ("RoomService/GetRoom", r#"{"room":"x"}"#, 400, "BAD_ID"),
        ("RoomService/GetRoom", r#"{"room":"00000000000000000000000000000001"}"#, 404, "ROOM_UNKNOWN"),
        ("RoomService/CreateRoom", &large, 413, "FRAME_TOO_LARGE"),
    ] {
        let refused = call(&stage, "alice", method, body).await;
        assert_eq!((refused.code, refused.reason().as_str()), (code, reason), "{method}: {refused:?}");
        assert!(!refused.json()["message"].as_str().unwrap_or_default().is_empty());
    }
    let wrong = send_request(address, "GET /v1/call/RoomService/ListRooms", &[], "").await;
    assert_eq!((wrong.code, wrong.headers["allow"].as_str()), (405, "POST"));
}

#[tokio::test(flavor = "multi_thread")]
async fn slow_http_calls_exhaust_only_their_senders_slots() {
    let stage = Stage::new().await;
    let (address, bearer) = (&stage.router.ws_addr, format!("Bearer {}", stage.token("mallory")));
    let begun = Instant::now();
    loop {
        // Make one call more than there are slots. The last one is refused, unless the machine is so slow that the
        // first calls have already timed out.
        let slow = (0..=UNARY_CALLS_PER_PERSON).map(|_| async {
            let mut slow =
                begin(address, "POST /v1/call/RoomService/ListRooms", &[("authorization", &bearer)], 2).await;
            let (mut response, begun) = (String::new(), Instant::now());
            slow.read_to_string(&mut response).await.unwrap();
            (response, begun.elapsed())
        });
        let others = async {
            assert_eq!(call(&stage, "alice", "RoomService/ListRooms", "").await.code, 200);
            stage.client(Carrier::Json, "mallory").await;
        };
        let (responses, ()) = tokio::join!(join_all(slow), others);
        let (refused, slow): (Vec<_>, _) =
            responses.into_iter().partition(|(response, _)| response.contains("OVERLOADED"));
        for (response, lasted) in &slow {
            assert!(
                *lasted >= UNARY_BODY_TIMEOUT / 2 && response.starts_with("HTTP/1.1 429"),
                "{lasted:?}: {response}"
            );
            assert!(response.contains("BODY_TOO_SLOW") && response.contains("\r\nretry-after: 1\r\n"), "{response}");
        }
        if refused.len() == 1 {
            break;
        }
        assert!(begun.elapsed() < TIMEOUT, "exactly the call over the limit is refused");
    }
    while call(&stage, "mallory", "RoomService/ListRooms", "").await.code != 200 {
        assert!(begun.elapsed() < TIMEOUT, "the slots are released");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn web_client_routes_serve_its_html_with_security_headers() {
    let stage = Stage::new().await;
    let browser = [("accept", "text/html,*/*;q=0.8")];
    let page = send_request(&stage.router.ws_addr, "GET /", &browser, "").await;
    for path in ["/rooms/42?at=7", "/join"] {
        let same = send_request(&stage.router.ws_addr, &format!("GET {path}"), &browser, "").await;
        assert_eq!((same.code, &same.body), (page.code, &page.body), "{path}");
    }
    for path in ["/v1/none", "/assets/none.js", "/../Cargo.toml", "/%2e%2e/Cargo.toml"] {
        let none = send_request(&stage.router.ws_addr, &format!("GET {path}"), &[], "").await;
        assert!(none.code == 404 && none.body.contains("Not found."), "{path}: {none:?}");
    }
    if hansard_web::file("index.html").is_some() {
        assert_eq!((page.code, page.headers["cache-control"].as_str()), (200, "no-cache"));
        let tag = page.headers["etag"].as_str();
        let known = send_request(&stage.router.ws_addr, "GET /", &[("if-none-match", tag)], "").await;
        assert_eq!((known.code, known.body.as_str()), (304, ""));
    } else {
        assert!(page.code == 404 && page.body.contains("web/dist"), "{page:?}");
    }
    let policy = &page.headers["content-security-policy"];
    for needed in
        ["default-src 'none'", "frame-ancestors 'none'", "base-uri 'none'", "require-trusted-types-for 'script'"]
    {
        assert!(policy.contains(needed), "{policy}");
    }
    assert!(!policy.contains("unsafe") && !policy.contains("http"), "{policy}");
    assert_eq!(page.headers["x-content-type-options"], "nosniff");
    assert_eq!(page.headers["referrer-policy"], "same-origin");
}
