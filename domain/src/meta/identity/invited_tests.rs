//! Tests of invited accounts.
