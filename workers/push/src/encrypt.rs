//! Encrypts a push body for the subscribed browser (RFC 8291), as one record of RFC 8188's `aes128gcm`.

use aws_lc_rs::aead::{AES_128_GCM, Aad, LessSafeKey, Nonce, UnboundKey};
use aws_lc_rs::agreement::{self, ECDH_P256, PrivateKey, UnparsedPublicKey};
use aws_lc_rs::error::Unspecified;
use aws_lc_rs::{hmac, rand};
use hansard_domain::meta::identity::push::PushTarget;

/// The size to which every text is padded, so that a push service cannot distinguish the kinds of push.
const PADDED_BYTES: usize = 64;
const RECORD_SIZE: u32 = 4_096;
/// Marks the end of the text in the last record.
const DELIMITER: u8 = 2;

/// Encrypts `text` for a browser. Fails if the browser's key is not a point on the curve.
pub(crate) fn encrypt(target: &PushTarget, text: &[u8]) -> Result<Vec<u8>, Unspecified> {
    let mut salt = [0; 16];
    rand::fill(&mut salt)?;
    encrypt_with(target, &PrivateKey::generate(&ECDH_P256)?, &salt, text, PADDED_BYTES.saturating_sub(text.len()))
}

fn encrypt_with(
    target: &PushTarget,
    own: &PrivateKey,
    salt: &[u8],
    text: &[u8],
    padding: usize,
) -> Result<Vec<u8>, Unspecified> {
    let public = own.compute_public_key()?;
    let public: &[u8] = public.as_ref();
    let info = [b"WebPush: info\0", &target.p256dh[..], public].concat();
    let browser = UnparsedPublicKey::new(&ECDH_P256, &target.p256dh);
    let secret = agreement::agree(own, browser, Unspecified, |shared| Ok(hkdf(&target.auth, shared, &info)))?;
    let key = hkdf(salt, secret.as_ref(), b"Content-Encoding: aes128gcm\0");
    let nonce = hkdf(salt, secret.as_ref(), b"Content-Encoding: nonce\0");
    let key = LessSafeKey::new(UnboundKey::new(&AES_128_GCM, &key.as_ref()[..16])?);
    let mut record = [text, &[DELIMITER], &vec![0; padding]].concat();
    key.seal_in_place_append_tag(Nonce::try_assume_unique_for_key(&nonce.as_ref()[..12])?, Aad::empty(), &mut record)?;
    Ok([salt, &RECORD_SIZE.to_be_bytes(), &[public.len() as u8], public, &record].concat())
}

/// Returns the first block of HKDF-SHA-256, as written out in RFC 8291, section 3.4.
fn hkdf(salt: &[u8], secret: &[u8], info: &[u8]) -> hmac::Tag {
    let mac = |key: &[u8], data: &[u8]| hmac::sign(&hmac::Key::new(hmac::HMAC_SHA256, key), data);
    mac(mac(salt, secret).as_ref(), &[info, &[1]].concat())
}

#[cfg(test)]
mod tests {
    use data_encoding::BASE64URL_NOPAD;

    use super::*;

    #[test]
    fn encryption_matches_rfc_8291_example_and_hides_length() {
        let bytes = |text: &str| BASE64URL_NOPAD.decode(text.as_bytes()).unwrap();
        let target = PushTarget {
            p256dh: bytes("BCVxsr7N_eNgVRqvHtD0zTZsEc6-VV-JvLexhqUzORcxaOzi6-AYWXvTBHm4bjyPjs7Vd8pZGH6SRpkNtoIAiw4"),
            auth: bytes("BTBZMqHH6r4Tts7J_aSIgg"),
            ..PushTarget::default()
        };
        let own =
            PrivateKey::from_private_key(&ECDH_P256, &bytes("yfWPiYE-n46HLnH0KqZOF1fJJU3MYrct3AELtAQ-oRw")).unwrap();
        let body = encrypt_with(
            &target,
            &own,
            &bytes("DGv6ra1nlYgDCS1FRnbzlw"),
            b"When I grow up, I want to be a watermelon",
            0,
        );
        let expected = "DGv6ra1nlYgDCS1FRnbzlwAAEABBBP4z9KsN6nGRTbVYI_c7VJSPQTBtkgcy27ml\
                        mlMoZIIgDll6e3vCYLocInmYWAmS6TlzAC8wEqKK6PBru3jl7A_yl95bQpu6cVPT\
                        pK4Mqgkf1CXztLVBSt2Ks3oZwbuwXPXLWyouBWLVWGNWQexSgSxsj_Qulcy4a-fN";
        assert_eq!(body.unwrap(), bytes(expected));
        assert_eq!(encrypt(&target, b"test").unwrap().len(), encrypt(&target, b"reminder").unwrap().len());
        assert!(encrypt(&PushTarget { p256dh: vec![4; 65], ..target }, b"test").is_err());
    }
}
