//! The flags, width and precision of a format verb.

use crate::limits::Buffer;

#[derive(Debug, Clone, Default)]
pub(super) struct Spec {
    /// `-`
    pub(super) left: bool,
    /// `+`
    pub(super) plus: bool,
    /// `#`
    pub(super) sharp: bool,
    /// A space.
    pub(super) space: bool,
    /// `0`
    pub(super) zero: bool,
    pub(super) width: Option<usize>,
    pub(super) precision: Option<usize>,
    /// `%+v`: with the names of fields.
    pub(super) names: bool,
    /// `%#v`: Go syntax.
    pub(super) syntax: bool,
}

impl Spec {
    /// Writes bytes padded to the width.
    pub(super) fn pad(&self, bytes: &[u8], out: &mut Buffer) -> Result<(), String> {
        let length = String::from_utf8_lossy(bytes).chars().count();
        let missing = self.width.unwrap_or(0).saturating_sub(length);
        if self.left {
            out.push(bytes)?;
            return out.repeat(b" ", missing);
        }
        out.repeat(if self.zero { b"0" } else { b" " }, missing)?;
        out.push(bytes)
    }

    /// Like `pad`, but never pads with zeros.
    pub(super) fn pad_plain(&self, bytes: &[u8], out: &mut Buffer) -> Result<(), String> {
        Self { zero: false, ..self.clone() }.pad(bytes, out)
    }
}
