//! Tests of a router's public API over real sockets, against a fake node.

mod bad_input;
mod conversation;
mod feature_level;
mod http;
mod pages;
mod presence;
mod proxies;
mod reflection;
mod storm;
mod support;
mod trunks;
mod unary;
