//! Implements each row of the method table. Plain reads are forwarded to the shard that has the data, and all other
//! methods implement [`Serve`] in the module for their topic.

use futures_util::future::BoxFuture;
use hansard_proto::methods::{Method, Unary};
use hansard_proto::{fields, v1, with_methods};
use hansard_router_base::directory::Target;
use hansard_router_base::refuse::Fault;

use super::{Body, Cx, EncodedResponse, Serve, encode_response, lists, read};

type Handler<'a> = BoxFuture<'a, Result<EncodedResponse, Fault>>;

/// Boxes a method's handler. One function that awaited all handlers would be slow to compile.
#[inline(never)]
fn handler<'a, M: Serve + 'a>(cx: &'a Cx<'a>, body: Body) -> Handler<'a> {
    Box::pin(async move { Ok(encode_response(&read::<M>(body)?.serve(cx).await?)) })
}

macro_rules! serve {
    ($request:ident, |$req:ident, $cx:ident| $body:expr) => {
        impl Serve for v1::$request {
            async fn serve(self, $cx: &Cx<'_>) -> Result<Self::Response, Fault> {
                let $req = self;
                $body
            }
        }
    };
}

/// Implements a method according to its placement. Methods placed on the router have their own handlers.
macro_rules! placed {
    // Its handler also subscribes the session to changes.
    (GetPeopleRequest, Meta) => {};
    ($request:ident, Router) => {};
    ($request:ident, Shards) => {};
    ($request:ident, Room) => {
        serve!($request, |req, cx| cx.read(Target::Room(fields::room(&req.room)?), &req).await);
    };
    ($request:ident, Meta) => {
        serve!($request, |req, cx| cx.read(Target::Meta, &req).await);
    };
    ($request:ident, $order:ident($($list:tt)*)) => {
        serve!($request, |req, cx| lists::serve(cx, &req).await);
    };
}

macro_rules! dispatch {
    ($($request:ident: $scope:ident, $weight:ident, $place:ident $(($($list:tt)*))? $(, $flag:ident)*;)*) => {
        $(placed!($request, $place $(($($list)*))?);)*

        pub(super) fn dispatch<'a>(cx: &'a Cx<'a>, method: &Method, body: Body) -> Handler<'a> {
            match method.path {
                $(v1::$request::PATH => handler::<v1::$request>(cx, body),)*
                _ => unreachable!("every method has a row in the table"),
            }
        }
    };
}

with_methods!(dispatch);
