//! The client protocol, without IO. A session turns frames, responses and time into effects, and reads the entries of
//! its followed rooms from their hubs. The router performs the effects and feeds the hubs.

pub mod codec;
pub mod hub;
pub mod session;
