//! Refuses a body that would take much more memory or time than its size suggests, before anything decodes it.

use super::JsonError;

/// Objects in a body. Two bytes of text can become a task of more than a kilobyte.
pub const OBJECTS_MAX: usize = 100_000;
/// Entries of one list. Some checks compare each entry with all others.
pub const ENTRIES_MAX: usize = 20_000;
/// The memory that any decoded answer may take.
const ANSWER_MEMORY_BYTES: usize = 256 << 20;
/// A larger one may take this multiple of its text, so that the lists of a large cluster can be read.
const ANSWER_GROWTH_MAX: usize = 16;

/// Reads only the punctuation. The decoder reports what is malformed.
pub fn check(body: &[u8]) -> Result<(), JsonError> {
    if body.len() <= 2 * ENTRIES_MAX {
        return Ok(());
    }
    let mut objects = 0;
    // For each open list its commas so far, and `None` for an open object.
    let mut open: Vec<Option<usize>> = Vec::new();
    let mut bytes = body.iter();
    while let Some(byte) = bytes.next() {
        match byte {
            b'"' => skip_text(&mut bytes),
            b'{' if objects == OBJECTS_MAX => {
                return Err(JsonError::Limit(format!(
                    "the request has more than the limit of {OBJECTS_MAX} objects"
                )));
            }
            b'{' => {
                objects += 1;
                open.push(None);
            }
            b'[' => open.push(Some(0)),
            b'}' | b']' => drop(open.pop()),
            b',' => {
                if let Some(Some(commas)) = open.last_mut() {
                    *commas += 1;
                    if *commas == ENTRIES_MAX {
                        let text =
                            format!("a list in the request has more than the limit of {ENTRIES_MAX} entries");
                        return Err(JsonError::Limit(text));
                    }
                }
            }
            _ => {}
        }
    }
    Ok(())
}

/// Refuses an answer whose values would take far more memory than those of any real answer of its size.
///
/// # Errors
/// [`JsonError::Limit`], which names the limit.
pub fn check_answer(body: &[u8]) -> Result<(), JsonError> {
    let (mut bytes, mut memory) = (body.iter(), 0);
    while let Some(byte) = bytes.next() {
        // Roughly what `serde_json::Value` allocates for a map's first node, for a list, and for one more entry.
        match byte {
            b'"' => skip_text(&mut bytes),
            b'{' if bytes.as_slice().first() != Some(&b'}') => memory += 704,
            b'[' => memory += 144,
            b',' => memory += 96,
            _ => {}
        }
    }
    if memory <= ANSWER_MEMORY_BYTES.max(body.len() * ANSWER_GROWTH_MAX) {
        return Ok(());
    }
    Err(JsonError::Limit(format!(
        "it has so many values that they would take {} MiB; the limit is {} MiB, or {ANSWER_GROWTH_MAX} times its size",
        memory >> 20,
        ANSWER_MEMORY_BYTES >> 20
    )))
}

fn skip_text(bytes: &mut std::slice::Iter<'_, u8>) {
    loop {
        let plain = memchr::memchr2(b'"', b'\\', bytes.as_slice()).unwrap_or(bytes.len());
        if bytes.nth(plain) != Some(&b'\\') {
            return;
        }
        bytes.next();
    }
}
