//! A counting limit that never waits: taking a share either succeeds at once or fails.

use std::sync::{
    Arc,
    atomic::{AtomicUsize, Ordering},
};

/// How much is left. Clones share it.
#[derive(Clone)]
pub(crate) struct Quota(Arc<AtomicUsize>);

/// A part of a quota, until it is dropped.
pub(crate) struct Share {
    quota: Quota,
    size: usize,
}

impl Quota {
    /// Nothing of it is taken.
    pub(crate) fn new(size: usize) -> Quota {
        Quota(Arc::new(AtomicUsize::new(size)))
    }

    /// A part of this size, if so much is left.
    pub(crate) fn take(&self, size: usize) -> Option<Share> {
        // The counter guards no other memory, so relaxed ordering suffices.
        let taken = self.0.fetch_update(Ordering::Relaxed, Ordering::Relaxed, |left| left.checked_sub(size));
        taken.is_ok().then(|| Share { quota: self.clone(), size })
    }

    /// Whether anything of it is taken.
    pub(crate) fn is_used(&self) -> bool {
        Arc::strong_count(&self.0) > 1
    }
}

impl Drop for Share {
    fn drop(&mut self) {
        self.quota.0.fetch_add(self.size, Ordering::Relaxed);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn is_taken_in_parts_and_comes_back() {
        let quota = Quota::new(5);
        let (three, two) = (quota.take(3).unwrap(), quota.take(2).unwrap());
        assert!(quota.take(1).is_none() && quota.is_used());
        drop(three);
        assert!(quota.take(4).is_none());
        drop((quota.take(3).unwrap(), two));
        assert!(!quota.is_used() && quota.take(5).is_some());
    }
}
