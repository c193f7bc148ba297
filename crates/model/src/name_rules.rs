//! Rules for the names and descriptions of namespaces and node pools.

/// Longest name, characters.
pub const NAME_MAX: usize = 128;
/// Longest description, bytes.
pub const DESCRIPTION_MAX: usize = 256;

/// Why a name or description is refused.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum NamedFault {
    /// The name is empty, too long or has invalid characters.
    #[error("invalid name")]
    Name,
    /// The description is too long.
    #[error("description longer than {DESCRIPTION_MAX}")]
    Description,
}

/// Checks that a name has only letters, digits, hyphens and, if allowed, underscores.
///
/// # Errors
/// [`NamedFault::Name`].
pub fn check_name(name: &str, underscores: bool) -> Result<(), NamedFault> {
    let fits = |c: char| c.is_ascii_alphanumeric() || c == '-' || (underscores && c == '_');
    let good = !name.is_empty() && name.len() <= NAME_MAX && name.chars().all(fits);
    if good { Ok(()) } else { Err(NamedFault::Name) }
}

/// Checks the length of a description.
///
/// # Errors
/// [`NamedFault::Description`].
pub fn check_description(text: &str) -> Result<(), NamedFault> {
    if text.len() <= DESCRIPTION_MAX { Ok(()) } else { Err(NamedFault::Description) }
}

/// True if `text` fits `pattern`, in which `*` stands for any run of characters.
///
/// Matches without recursion: on a mismatch the last star takes one character more.
pub fn glob(pattern: &[u8], text: &[u8]) -> bool {
    let (mut at, mut seen, mut star) = (0, 0, None);
    while seen < text.len() {
        match pattern.get(at) {
            Some(b'*') => {
                star = Some((at, seen));
                at += 1;
            }
            Some(&byte) if byte == text[seen] => {
                at += 1;
                seen += 1;
            }
            _ => match star {
                Some((star_at, taken)) => {
                    star = Some((star_at, taken + 1));
                    at = star_at + 1;
                    seen = taken + 1;
                }
                None => return false,
            },
        }
    }
    pattern[at..].iter().all(|&byte| byte == b'*')
}
