//! HTTP headers for backups that include root keys.

/// Request header: the operator's key, which seals and unseals the root keys.
pub const KEY_HEADER: &str = "x-drover-snapshot-key";
/// Response header of a restore: the number of variables whose root key no server has.
pub const UNREADABLE_HEADER: &str = "x-drover-unreadable-variables";

/// Extracts a key from text, dropping a byte order mark and surrounding whitespace.
///
/// # Errors
/// The key is malformed. The message describes the required format.
pub fn key_in(text: &str) -> Result<&str, &'static str> {
    let key = text.trim_start_matches('\u{feff}').trim();
    let fits = (32..=1024).contains(&key.len()) && key.bytes().all(|byte| byte.is_ascii_graphic());
    fits.then_some(key).ok_or("a snapshot key is one word of 32 to 1024 random ASCII characters")
}
