//! Lets the bytes of a template that are no UTF-8 pass, such as a comment in Latin-1. While it is rendered, characters at
//! the end of Unicode's private area stand for them.

/// The character for the byte 0.
const FIRST: u32 = 0x10_FE00;

pub(super) fn to_text(bytes: &[u8]) -> String {
    let mut text = String::with_capacity(bytes.len());
    for chunk in bytes.utf8_chunks() {
        text.push_str(chunk.valid());
        text.extend(chunk.invalid().iter().filter_map(|byte| char::from_u32(FIRST + u32::from(*byte))));
    }
    text
}

/// Puts them back into what was `rendered` from a template with this text.
pub(super) fn put_back(template: &str, rendered: Vec<u8>) -> Vec<u8> {
    if template.is_ascii() || template.chars().all(|character| byte_of(character).is_none()) {
        return rendered;
    }
    let mut bytes = Vec::with_capacity(rendered.len());
    for chunk in rendered.utf8_chunks() {
        for character in chunk.valid().chars() {
            match byte_of(character) {
                Some(byte) => bytes.push(byte),
                None => bytes.extend(character.encode_utf8(&mut [0; 4]).bytes()),
            }
        }
        bytes.extend(chunk.invalid());
    }
    bytes
}

fn byte_of(character: char) -> Option<u8> {
    u8::try_from(u32::from(character).checked_sub(FIRST)?).ok().filter(|byte| !byte.is_ascii())
}
