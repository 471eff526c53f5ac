//! Offices, and the shards that are at home in them.

/// What the company has set for a site. A site without it stops when it is cut off.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Office {
    /// The lease: for how long its shards go on committing after they last heard of `meta`, in seconds.
    pub alone_s: u64,
    /// For how much of that time people who are known may still sign in there, in seconds.
    pub sign_in_s: u64,
    /// Whether a writer's ack waits for a copy outside the office, as long as one can be had.
    pub beyond: bool,
}

/// How many of a shard's three voters are at its home.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[repr(u8)]
pub enum Form {
    /// Two; the third is at another site.
    Near = 1,
    /// All; an observer has the copy outside.
    Inside = 2,
}

/// The office that has a shard's majority, and leads it.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Home {
    /// The office.
    pub site: String,
    /// Where the voters are.
    pub form: Form,
}
