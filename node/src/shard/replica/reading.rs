//! The future of a read of rows. It erases the query's type, so that the waiting and the handover to a reader thread
//! are compiled once, and not for each of the node's queries.

use std::any::Any;
use std::marker::PhantomData;
use std::pin::Pin;
use std::task::{Context, Poll};

use futures_util::future::BoxFuture;
use hansard_storage::{ShardRows, StoreError};

use crate::shard::error::ReadError;

pub(super) type AnyValue = Box<dyn Any + Send>;
pub(super) type AnyQuery = Box<dyn FnOnce(&ShardRows) -> Result<AnyValue, StoreError> + Send>;

/// Resolves to the result of a query.
#[must_use = "a read does nothing until it is awaited"]
pub struct Reading<'a, T> {
    value: BoxFuture<'a, Result<AnyValue, ReadError>>,
    value_type: PhantomData<fn() -> T>,
}

impl<'a, T: Send + 'static> Reading<'a, T> {
    /// `run` must resolve to the value of the query that it is given.
    pub(super) fn new(
        query: impl FnOnce(&ShardRows) -> Result<T, StoreError> + Send + 'static,
        run: impl FnOnce(AnyQuery) -> BoxFuture<'a, Result<AnyValue, ReadError>>,
    ) -> Self {
        Reading { value: run(Box::new(|rows| Ok(Box::new(query(rows)?)))), value_type: PhantomData }
    }
}

impl<T: 'static> Future for Reading<'_, T> {
    type Output = Result<T, ReadError>;

    fn poll(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Self::Output> {
        self.value.as_mut().poll(context).map_ok(|value| *value.downcast().expect("the query returns this type"))
    }
}
