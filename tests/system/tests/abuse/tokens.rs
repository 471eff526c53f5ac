//! Replays of tokens that are no longer valid.

use data_encoding::BASE64URL_NOPAD;
use hansard_proto::v1::{RevokeTokenRequest, RevokeTokenResponse, revoke_token_request::Target as Revoked};

use crate::{
    Target,
    harness::{Conn, Over, Person, request_id},
};

/// How many times each token is presented over each protocol.
const REPLAYS: u64 = 25;

/// Repeatedly presents a revoked token and an expired token.
pub(crate) async fn replayed(target: &Target<'_>) -> u64 {
    let revoked = target.cluster.issue(&["--subject", &format!("revoked-{}", request_id())]);
    let mut revoked_session = session(target, Over::Grpc, &revoked).await.expect("not revoked yet");
    revoke(target, &revoked).await;
    // On a busy machine, the token may expire before it is first used.
    let (expired, mut brief) = loop {
        let token = target.cluster.issue(&["--subject", "brief", "--ttl", "3s"]);
        match session(target, Over::Grpc, &token).await {
            Ok(brief) => break (token, brief),
            Err(why) => assert!(why.contains("TOKEN_EXPIRED"), "{why}"),
        }
    };
    // Once these sessions have ended, the router knows that both tokens are invalid.
    revoked_session.conn.ended().await;
    brief.conn.ended().await;
    for _ in 0..REPLAYS {
        for over in [Over::Grpc, Over::WebSocketJson] {
            for (token, reason) in [(&revoked, "TOKEN_REVOKED"), (&expired, "TOKEN_EXPIRED")] {
                let why = session(target, over, token).await.err().expect("not admitted");
                assert!(why.contains(reason), "{why} instead of {reason}");
            }
        }
    }
    4 * REPLAYS
}

async fn session(target: &Target<'_>, over: Over, token: &str) -> Result<Person, String> {
    let conn = Conn::open(over, &target.cluster.ready.routers[0]).await;
    Person::hello(conn, token.to_owned(), &[]).await
}

/// Revokes only this token, by its id.
async fn revoke(target: &Target<'_>, token: &str) {
    let claims = BASE64URL_NOPAD.decode(token.split('.').nth(1).expect("claims").as_bytes()).unwrap();
    let claims: serde_json::Value = serde_json::from_slice(&claims).unwrap();
    let id = claims["jti"].as_str().expect("an id").to_owned();
    let mut alice = Person::connect(target.cluster, Over::Grpc, 0, "alice").await;
    let request = RevokeTokenRequest { request_id: request_id(), target: Some(Revoked::TokenId(id)) };
    let _: RevokeTokenResponse = alice.call("ClusterService/RevokeToken", &request).await.expect("revoked");
}
