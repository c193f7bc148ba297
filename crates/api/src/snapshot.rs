//! The headers with which a backup carries the root keys.

/// Of a request: the operator's key, which seals and opens them.
pub const KEY_HEADER: &str = "x-drover-snapshot-key";
/// Of a restore's answer: how many variables have a root key that no server holds.
pub const UNREADABLE_HEADER: &str = "x-drover-unreadable-variables";

/// The key in a text, without what editors put around it.
///
/// # Errors
/// What a key has to look like.
pub fn key_in(text: &str) -> Result<&str, &'static str> {
    let key = text.trim_start_matches('\u{feff}').trim();
    let fits = (32..=1024).contains(&key.len()) && key.bytes().all(|byte| byte.is_ascii_graphic());
    fits.then_some(key).ok_or("a snapshot key is one word of 32 to 1024 random ASCII characters")
}
