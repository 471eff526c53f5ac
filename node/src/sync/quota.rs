//! A counting limit that never waits: taking a share either succeeds at once or fails.

use std::sync::{
    Arc,
    atomic::{AtomicUsize, Ordering},
};

/// The remaining capacity, shared between clones.
#[derive(Clone)]
pub(crate) struct Quota(Arc<AtomicUsize>);

/// A reserved part of a quota, which is released on drop.
pub(crate) struct Share {
    quota: Quota,
    size: usize,
}

impl Quota {
    pub(crate) fn new(size: usize) -> Quota {
        Quota(Arc::new(AtomicUsize::new(size)))
    }

    /// Reserves `size` units, or returns `None` if too few are left.
    pub(crate) fn take(&self, size: usize) -> Option<Share> {
        // The counter guards no other memory, so relaxed ordering suffices.
        let taken = self.0.try_update(Ordering::Relaxed, Ordering::Relaxed, |left| left.checked_sub(size));
        taken.is_ok().then(|| Share { quota: self.clone(), size })
    }

    /// Whether any share or clone of this quota still exists.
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
    fn dropped_share_returns_its_capacity() {
        let quota = Quota::new(5);
        let (three, two) = (quota.take(3).unwrap(), quota.take(2).unwrap());
        assert!(quota.take(1).is_none() && quota.is_used());
        drop(three);
        assert!(quota.take(4).is_none());
        drop((quota.take(3).unwrap(), two));
        assert!(!quota.is_used() && quota.take(5).is_some());
    }
}
