//! The headers with which a backup carries the root keys.

/// Of a request: the operator's key, which seals and opens them.
pub const KEY_HEADER: &str = "x-drover-snapshot-key";
/// Of a restore's answer: how many variables have a root key that no server holds.
pub const UNREADABLE_HEADER: &str = "x-drover-unreadable-variables";

/// Checks that a text can be a key.
///
/// # Errors
/// What a key has to look like.
pub fn check_key(text: &[u8]) -> Result<(), &'static str> {
    let fits = (32..=1024).contains(&text.len()) && text.iter().all(u8::is_ascii_graphic);
    fits.then_some(()).ok_or("a snapshot key is one word of 32 to 1024 random ASCII characters")
}
