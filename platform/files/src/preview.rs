//! Creates thumbnails of images. A thumbnail is always re-encoded, so neither the file's own bytes nor its location
//! metadata reach the browser.

use std::io::Cursor;

use bytes::Bytes;
use futures_util::TryStreamExt;
use hansard_objects::ObjectsError;
use image::codecs::jpeg::JpegEncoder;
use image::codecs::png::PngEncoder;
use image::{DynamicImage, ImageDecoder, ImageReader, Limits};
use tokio::sync::Semaphore;

use crate::encryption::{decrypt, encrypt};
use crate::error::FilesError;
use crate::metadata::Info;
use crate::ticket::Ticket;
use crate::{Files, name};

/// The maximum width and height of a preview.
const PREVIEW_SIDE: u32 = 640;
const MAX_SOURCE_BYTES: u64 = 32 << 20;
/// The maximum number of pixels in a source image, about that of a high-resolution camera.
const MAX_SOURCE_PIXELS: u64 = 40_000_000;
/// The maximum width and height of a source image.
const MAX_SOURCE_SIDE: u32 = 12_000;
/// The memory limit for decoding one image. A file of a few kilobytes can otherwise require gigabytes.
const MAX_DECODE_BYTES: u64 = 160 << 20;
const QUALITY: u8 = 80;

const PREVIEW: &str = "preview";

/// Limits the whole process to decoding one image at a time.
pub(crate) static DECODE_PERMIT: Semaphore = Semaphore::const_new(1);

pub fn has_preview(media_type: &str) -> bool {
    matches!(media_type, "image/png" | "image/jpeg" | "image/gif" | "image/webp")
}

pub fn preview_type(preview: &[u8]) -> &'static str {
    if preview.starts_with(b"\x89PNG") { "image/png" } else { "image/jpeg" }
}

impl Files {
    /// Returns a PNG or JPEG thumbnail of an image, creating it on first use.
    ///
    /// # Errors
    /// Fails with [`FilesError::NoPreview`] if the file is not a supported image, or is too large.
    pub async fn preview(&self, ticket: &Ticket, info: &Info) -> Result<Bytes, FilesError> {
        if !has_preview(&info.media_type) || info.metadata.bytes > MAX_SOURCE_BYTES {
            return Err(FilesError::NoPreview);
        }
        let object = name(&ticket.id, PREVIEW);
        let permit = match self.objects.read(&object).await {
            Ok(preview) => return decrypt(ticket, PREVIEW, &preview).map(Bytes::from),
            Err(ObjectsError::Missing(_)) => DECODE_PERMIT.acquire().await.map_err(|_| FilesError::NoPreview)?,
            Err(error) => return Err(error.into()),
        };
        let picture: Vec<Bytes> = self.reader(ticket, info).read(0..info.metadata.bytes).try_collect().await?;
        let preview = tokio::task::spawn_blocking(move || {
            // The task continues if the request is cancelled, so it must own the permit.
            let _permit = permit;
            thumbnail(&picture.concat())
        });
        let preview = preview.await.ok().flatten().ok_or(FilesError::NoPreview)?;
        match self.objects.create(&object, encrypt(ticket, PREVIEW, &preview)).await {
            Ok(()) | Err(ObjectsError::Exists(_)) => Ok(preview.into()),
            Err(error) => Err(error.into()),
        }
    }
}

/// Creates an upright thumbnail without metadata. Returns `None` if the data is not an image, or is too large.
fn thumbnail(picture: &[u8]) -> Option<Vec<u8>> {
    encode(decode(picture)?)
}

/// Decodes an image, rotates it upright, and shrinks it to the preview size.
pub(crate) fn decode(picture: &[u8]) -> Option<DynamicImage> {
    let mut limits = Limits::default();
    (limits.max_image_width, limits.max_image_height) = (Some(MAX_SOURCE_SIDE), Some(MAX_SOURCE_SIDE));
    limits.max_alloc = Some(MAX_DECODE_BYTES);
    let mut reader = ImageReader::new(Cursor::new(picture)).with_guessed_format().ok()?;
    reader.limits(limits);
    let mut decoder = reader.into_decoder().ok()?;
    let (width, height) = decoder.dimensions();
    // Only some decoders check the memory limit before they allocate.
    if u64::from(width) * u64::from(height) > MAX_SOURCE_PIXELS || decoder.total_bytes() > MAX_DECODE_BYTES {
        return None;
    }
    let orientation = decoder.orientation().ok()?;
    let mut image = DynamicImage::from_decoder(decoder).ok()?;
    if width > PREVIEW_SIDE || height > PREVIEW_SIDE {
        image = image.thumbnail(PREVIEW_SIDE, PREVIEW_SIDE);
    }
    image.apply_orientation(orientation);
    Some(image)
}

/// PNG if the picture has an alpha channel, and JPEG otherwise.
pub(crate) fn encode(image: DynamicImage) -> Option<Vec<u8>> {
    let mut out = Vec::new();
    let written = match image.color().has_alpha() {
        true => DynamicImage::from(image.into_rgba8()).write_with_encoder(PngEncoder::new(&mut out)),
        false => {
            let plain = DynamicImage::from(image.into_rgb8());
            plain.write_with_encoder(JpegEncoder::new_with_quality(&mut out, QUALITY))
        }
    };
    written.ok().map(|()| out)
}

#[cfg(test)]
mod tests {
    use image::{GrayImage, Rgb, RgbImage, RgbaImage};

    use super::*;

    fn png(image: impl Into<DynamicImage>) -> Vec<u8> {
        let mut out = Vec::new();
        image.into().write_with_encoder(PngEncoder::new(&mut out)).unwrap();
        out
    }

    // Promise bad-input-is-refused.
    #[test]
    fn images_are_shrunk_and_bombs_and_non_images_rejected() {
        let preview = thumbnail(&png(RgbImage::from_pixel(1_600, 400, Rgb([200, 30, 30])))).unwrap();
        let decoded = image::load_from_memory(&preview).unwrap();
        assert_eq!((preview_type(&preview), decoded.width(), decoded.height()), ("image/jpeg", 640, 160));
        let transparent = thumbnail(&png(RgbaImage::new(20, 10))).unwrap();
        assert_eq!(preview_type(&transparent), "image/png");
        assert_eq!(thumbnail(&png(GrayImage::new(MAX_SOURCE_SIDE + 1, 1))), None);
        assert_eq!(thumbnail(&png(GrayImage::new(8_000, 6_000))), None, "a small file, and many pixels");
        for not_an_image in [&b""[..], b"<svg xmlns='http://www.w3.org/2000/svg'/>", b"\x89PNG\r\n\x1a\n", b"<html>"] {
            assert_eq!(thumbnail(not_an_image), None);
        }
    }
}
