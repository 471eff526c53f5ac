//! Exposes the private container parser to `tests/fuzz`.

use crate::packing::Packings;
use crate::unpack::PackingDetector;

/// Returns whether the whole file was inspected without finding a packing that a scanner may fail to open. The file is
/// fed to the detector in chunks of `chunk_bytes`.
pub fn is_plainly_packed(file: &[u8], chunk_bytes: usize) -> bool {
    let (mut packings, mut next) = (Packings::default(), Some(PackingDetector::new()));
    while let Some(mut detector) = next {
        file.chunks(chunk_bytes).for_each(|chunk| detector.feed(chunk));
        (packings, next) = detector.finish();
    }
    packings.first_not_in(Packings::default()).is_none()
}
