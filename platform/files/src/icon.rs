//! Creates the small images for avatars and emoji. Like previews, they are re-encoded without metadata.

use bytes::Bytes;
use image::DynamicImage;

use crate::preview::{DECODE_PERMIT, decode, encode};

/// The minimum side length in pixels to which an image is shrunk to fit the size limit.
const MIN_SIDE: u32 = 32;
/// The length of a run of pixel bytes that does not appear in compressed data by chance.
const VERBATIM_BYTES: usize = 16;

/// The purpose of a small image.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Icon {
    /// A centred square crop, up to 192 pixels wide.
    Avatar,
    /// The uncropped image, up to 96 pixels on its longer side.
    Emoji,
}

/// Returns the image as a PNG or JPEG of at most `max_bytes`. Returns `None` if it is not an image, is too large to
/// decode, or cannot be made to fit.
pub async fn icon(picture: Bytes, kind: Icon, max_bytes: usize) -> Option<Bytes> {
    let permit = DECODE_PERMIT.acquire().await.ok()?;
    let encoded = tokio::task::spawn_blocking(move || {
        // The blocking task continues if the caller is cancelled, so it must own the permit.
        let _permit = permit;
        shrink(&picture, kind, max_bytes)
    });
    encoded.await.ok()?.map(Bytes::from)
}

fn shrink(picture: &[u8], kind: Icon, max_bytes: usize) -> Option<Vec<u8>> {
    let original = decode(picture)?;
    let (mut image, mut side) = match kind {
        Icon::Avatar => (middle_square(&original), 192),
        Icon::Emoji => (original, 96),
    };
    // Screenshots often have an unused alpha channel, and would be several times larger as PNG than as JPEG.
    if image.to_rgba8().pixels().all(|pixel| pixel[3] == u8::MAX) {
        image = image.into_rgb8().into();
    }
    while side >= MIN_SIDE {
        let fits = image.width().max(image.height()) <= side;
        let encoded = encode_lossy(if fits { image.clone() } else { image.thumbnail(side, side) })?;
        if encoded.len() <= max_bytes {
            return Some(encoded);
        }
        side -= side / 4;
    }
    None
}

/// Encodes an image without copying its pixel bytes verbatim. PNG stores incompressible pixels unchanged, so they could
/// carry a file past the virus scanner. Rounding the alpha channel of such an image rewrites every fourth byte.
fn encode_lossy(image: DynamicImage) -> Option<Vec<u8>> {
    let mut pixels = image.to_rgba8();
    let encoded = encode(image)?;
    if !pixels
        .as_raw()
        .get(..VERBATIM_BYTES)
        .is_some_and(|start| encoded.windows(start.len()).any(|part| part == start))
    {
        return Some(encoded);
    }
    for pixel in pixels.pixels_mut() {
        pixel[3] = (pixel[3] >> 4) * 17;
    }
    encode(pixels.into())
}

fn middle_square(image: &DynamicImage) -> DynamicImage {
    let side = image.width().min(image.height());
    image.crop_imm((image.width() - side) / 2, (image.height() - side) / 2, side, side)
}

#[cfg(test)]
mod tests {
    use image::{GenericImageView, Rgba, RgbaImage};

    use super::*;
    use crate::preview_type;

    const MAX_BYTES: usize = 16 << 10;

    #[test]
    fn avatars_are_square_and_emoji_keep_aspect_ratio() {
        let mut upload = encode(RgbaImage::from_pixel(400, 200, Rgba([9, 9, 9, 255])).into()).unwrap();
        upload.extend(b"<script>");
        for (kind, size) in [(Icon::Avatar, (192, 192)), (Icon::Emoji, (96, 48))] {
            let encoded = shrink(&upload, kind, MAX_BYTES).unwrap();
            assert_eq!((preview_type(&encoded), decode(&encoded).unwrap().dimensions()), ("image/jpeg", size));
            assert!(!encoded.windows(8).any(|part| part == b"<script>"));
        }
        assert_eq!(shrink(b"<svg/>", Icon::Avatar, MAX_BYTES), None);
    }

    #[test]
    fn transparent_noise_shrinks_until_it_fits() {
        let noise = RgbaImage::from_fn(192, 192, |x, y| Rgba((x * 193 + y).wrapping_pow(7).to_le_bytes()));
        let encoded = shrink(&encode(noise.into()).unwrap(), Icon::Avatar, MAX_BYTES).unwrap();
        assert!(encoded.len() <= MAX_BYTES && preview_type(&encoded) == "image/png");
    }

    #[test]
    fn incompressible_pixels_are_not_copied_verbatim() {
        let states = std::iter::successors(Some(1_u32), |state| Some(state.wrapping_mul(1_664_525).wrapping_add(1)));
        let payload: Vec<u8> = states.map(|state| state.to_be_bytes()[0]).take(32 * 32 * 4).collect();
        let upload = encode(RgbaImage::from_raw(32, 32, payload.clone()).unwrap().into()).unwrap();
        let has_payload = |file: &[u8]| file.windows(64).any(|part| part == &payload[..64]);
        assert!(has_payload(&upload));
        assert!(!has_payload(&shrink(&upload, Icon::Emoji, MAX_BYTES).unwrap()));
    }
}
