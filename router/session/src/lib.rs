//! The client protocol without IO: a session turns frames, answers and time into effects, and reads the entries of the
//! rooms that it follows from their hubs. The router does the effects, and feeds the hubs.

pub mod codec;
pub mod hub;
pub mod session;
