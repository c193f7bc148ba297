//! Sprig's encodings and digests.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use sha1::Sha1;
use sha2::{Digest, Sha256, Sha512};

use crate::function::Kind::Text;
use crate::function::{Function, function, text};
use crate::value::Value;

pub(super) const TABLE: &[Function] = &[
    function("sprig_b64enc", &[Text], |given, _| Ok(Value::text(STANDARD.encode(text(given, 0).bytes())))),
    function("sprig_b64dec", &[Text], |given, _| {
        Ok(match STANDARD.decode(text(given, 0).bytes()) {
            Ok(bytes) => Value::text(bytes),
            Err(error) => Value::text(error.to_string()),
        })
    }),
    function("sprig_b32enc", &[Text], |given, _| Ok(Value::text(base32(text(given, 0).bytes())))),
    function("sprig_b32dec", &[Text], |given, _| match from_base32(text(given, 0).bytes()) {
        Some(bytes) => Ok(Value::text(bytes)),
        None => Ok(Value::text("illegal base32 data")),
    }),
    function("sprig_sha1sum", &[Text], |given, _| {
        Ok(Value::text(hex::encode(Sha1::digest(text(given, 0).bytes()))))
    }),
    function("sprig_sha256sum", &[Text], |given, _| {
        Ok(Value::text(hex::encode(Sha256::digest(text(given, 0).bytes()))))
    }),
    function("sprig_sha512sum", &[Text], |given, _| {
        Ok(Value::text(hex::encode(Sha512::digest(text(given, 0).bytes()))))
    }),
    function("sprig_adler32sum", &[Text], |given, _| {
        Ok(Value::text(adler32(text(given, 0).bytes()).to_string()))
    }),
];

const LETTERS: &[u8; 32] = b"ABCDEFGHIJKLMNOPQRSTUVWXYZ234567";

fn base32(bytes: &[u8]) -> Vec<u8> {
    let mut encoded = Vec::new();
    for group in bytes.chunks(5) {
        let mut bits = [0_u8; 8];
        bits[3..3 + group.len()].copy_from_slice(group);
        let bits = u64::from_be_bytes(bits);
        let letters = (group.len() * 8).div_ceil(5);
        for at in 0..8 {
            let letter = usize::try_from(bits >> (35 - 5 * at) & 31).unwrap_or(0);
            encoded.push(if at < letters { LETTERS[letter] } else { b'=' });
        }
    }
    encoded
}

fn from_base32(text: &[u8]) -> Option<Vec<u8>> {
    let mut bytes = Vec::new();
    let (mut bits, mut count) = (0_u32, 0);
    for letter in text.iter().take_while(|letter| **letter != b'=') {
        let value = LETTERS.iter().position(|known| known == letter)?;
        bits = bits << 5 | u32::try_from(value).ok()?;
        count += 5;
        if count >= 8 {
            count -= 8;
            bytes.push(u8::try_from(bits >> count & 255).ok()?);
        }
    }
    Some(bytes)
}

fn adler32(bytes: &[u8]) -> u32 {
    const MODULUS: u32 = 65_521;
    let step = |(low, high): (u32, u32), byte: &u8| {
        let low = (low + u32::from(*byte)) % MODULUS;
        (low, (high + low) % MODULUS)
    };
    let (low, high) = bytes.iter().fold((1, 0), step);
    high << 16 | low
}
