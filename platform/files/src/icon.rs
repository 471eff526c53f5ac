//! Makes the small pictures of faces and emoji. Like previews they are encoded anew, without any metadata.

use bytes::Bytes;
use image::DynamicImage;

use crate::preview::{TURN, decode, encode};

/// The width and height below which a picture is not worth showing.
const SMALLEST_SIDE: u32 = 32;
/// The length of a run of pixel bytes that does not appear in compressed data by chance.
const VERBATIM_BYTES: usize = 16;

/// What a small picture is for.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Icon {
    /// The middle square, of up to 192 pixels.
    Face,
    /// The whole picture, of up to 96 pixels.
    Emoji,
}

/// The picture as PNG or JPEG of at most `most_bytes`. None if it is no picture, or too large to look at.
pub async fn icon(picture: Bytes, kind: Icon, most_bytes: usize) -> Option<Bytes> {
    let turn = TURN.acquire().await.ok()?;
    let made = tokio::task::spawn_blocking(move || {
        // The work goes on if the caller gives up, and so must its turn.
        let _turn = turn;
        shrink(&picture, kind, most_bytes)
    });
    made.await.ok()?.map(Bytes::from)
}

fn shrink(picture: &[u8], kind: Icon, most_bytes: usize) -> Option<Vec<u8>> {
    let whole = decode(picture)?;
    let (mut image, mut side) = match kind {
        Icon::Face => (middle_square(&whole), 192),
        Icon::Emoji => (whole, 96),
    };
    // Screenshots have an alpha channel that they don't use, and would be several times as large as PNG.
    if image.to_rgba8().pixels().all(|pixel| pixel[3] == u8::MAX) {
        image = image.into_rgb8().into();
    }
    while side >= SMALLEST_SIDE {
        let fits = image.width().max(image.height()) <= side;
        let made = encode_lossy(if fits { image.clone() } else { image.thumbnail(side, side) })?;
        if made.len() <= most_bytes {
            return Some(made);
        }
        side -= side / 4;
    }
    None
}

/// PNG stores pixels that do not compress as they are, so they could carry a file past the virus scanner. Rounding the
/// alpha channel of such a picture rewrites every fourth byte.
fn encode_lossy(image: DynamicImage) -> Option<Vec<u8>> {
    let mut pixels = image.to_rgba8();
    let made = encode(image)?;
    if !pixels.as_raw().get(..VERBATIM_BYTES).is_some_and(|start| made.windows(start.len()).any(|part| part == start)) {
        return Some(made);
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

    const MOST: usize = 16 << 10;

    #[test]
    fn faces_are_square_emoji_keep_their_shape_and_nothing_else_comes_along() {
        let mut upload = encode(RgbaImage::from_pixel(400, 200, Rgba([9, 9, 9, 255])).into()).unwrap();
        upload.extend(b"<script>");
        for (kind, size) in [(Icon::Face, (192, 192)), (Icon::Emoji, (96, 48))] {
            let made = shrink(&upload, kind, MOST).unwrap();
            assert_eq!((preview_type(&made), decode(&made).unwrap().dimensions()), ("image/jpeg", size));
            assert!(!made.windows(8).any(|part| part == b"<script>"));
        }
        assert_eq!(shrink(b"<svg/>", Icon::Face, MOST), None);
    }

    #[test]
    fn transparent_noise_shrinks_until_it_fits() {
        let noise = RgbaImage::from_fn(192, 192, |x, y| Rgba((x * 193 + y).wrapping_pow(7).to_le_bytes()));
        let made = shrink(&encode(noise.into()).unwrap(), Icon::Face, MOST).unwrap();
        assert!(made.len() <= MOST && preview_type(&made) == "image/png");
    }

    #[test]
    fn bytes_in_pixels_that_do_not_compress_are_not_copied() {
        let states = std::iter::successors(Some(1_u32), |state| Some(state.wrapping_mul(1_664_525).wrapping_add(1)));
        let payload: Vec<u8> = states.map(|state| state.to_be_bytes()[0]).take(32 * 32 * 4).collect();
        let upload = encode(RgbaImage::from_raw(32, 32, payload.clone()).unwrap().into()).unwrap();
        let has_payload = |file: &[u8]| file.windows(64).any(|part| part == &payload[..64]);
        assert!(has_payload(&upload));
        assert!(!has_payload(&shrink(&upload, Icon::Emoji, MOST).unwrap()));
    }
}
