//! The one reader of the files that people write. Such a file is UTF-8, or UTF-16 as Windows PowerShell writes it, with
//! or without a byte order mark.
//!
//! No other encoding is guessed, because a wrong guess would change a value silently. No error quotes the content.

use std::io::{self, Read};

const MARK: char = '\u{feff}';
/// Stands for each sequence of bytes that is no character.
const STRAY: char = char::REPLACEMENT_CHARACTER;

/// The content of a file, without its byte order mark.
#[derive(Debug)]
pub struct TextFile {
    text: String,
    /// The offsets in `text` at which the file has no character.
    strays: Vec<usize>,
    encoding: Encoding,
    has_mark: bool,
}

/// The caller names the file.
#[derive(Debug, thiserror::Error)]
pub enum ReadError {
    #[error(transparent)]
    Io(#[from] io::Error),
    #[error("larger than {bytes_max} bytes")]
    TooLarge { bytes_max: u64 },
    #[error(transparent)]
    Encoding(#[from] EncodingError),
}

/// The caller names the file.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("line {line} is not valid {}; save the file as UTF-8", .encoding.name())]
pub struct EncodingError {
    /// From 1.
    pub line: usize,
    encoding: Encoding,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Encoding {
    Utf8,
    Utf16(Order),
    Utf32(Order),
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Order {
    Little,
    Big,
}

impl TextFile {
    /// # Errors
    /// The input fails, or has more than `bytes_max` bytes.
    pub fn read(from: impl Read, bytes_max: u64) -> Result<TextFile, ReadError> {
        let mut bytes = Vec::new();
        if from.take(bytes_max.saturating_add(1)).read_to_end(&mut bytes)? as u64 > bytes_max {
            return Err(ReadError::TooLarge { bytes_max });
        }
        Ok(TextFile::decode(&bytes))
    }

    pub fn decode(bytes: &[u8]) -> TextFile {
        let (encoding, body) = Encoding::of(bytes);
        let (text, has_mark) = (String::with_capacity(body.len()), body.len() < bytes.len());
        let mut file = TextFile { text, strays: Vec::new(), encoding, has_mark };
        match encoding {
            Encoding::Utf8 => {
                for chunk in body.utf8_chunks() {
                    file.text.push_str(chunk.valid());
                    file.push_stray_for(chunk.invalid());
                }
            }
            Encoding::Utf16(order) => {
                let (pairs, rest) = body.as_chunks();
                let units = pairs.iter().map(|pair| u16::from_be_bytes(order.big_endian(*pair)));
                char::decode_utf16(units).for_each(|letter| file.push(letter.ok()));
                file.push_stray_for(rest);
            }
            Encoding::Utf32(order) => {
                let (units, rest) = body.as_chunks();
                for unit in units {
                    file.push(char::from_u32(u32::from_be_bytes(order.big_endian(*unit))));
                }
                file.push_stray_for(rest);
            }
        }
        file
    }

    /// True for UTF-8 without a byte order mark, which is what Drover writes.
    pub fn is_plain(&self) -> bool {
        self.encoding == Encoding::Utf8 && !self.has_mark
    }

    /// # Errors
    /// Some bytes are no character.
    pub fn into_text(self) -> Result<String, EncodingError> {
        self.into_text_unless(|_, strays| strays.first().copied())
    }

    /// The text, with U+FFFD for bytes that are no character. If there are any, `first_harmful` gets the text and their
    /// offsets in it, and picks the first that the format cannot ignore.
    ///
    /// # Errors
    /// `first_harmful` has picked one.
    pub fn into_text_unless(
        self,
        first_harmful: impl FnOnce(&str, &[usize]) -> Option<usize>,
    ) -> Result<String, EncodingError> {
        let harmful = if self.strays.is_empty() { None } else { first_harmful(&self.text, &self.strays) };
        let Some(at) = harmful else { return Ok(self.text) };
        let line = 1 + self.text.bytes().take(at).filter(|byte| *byte == b'\n').count();
        Err(EncodingError { line, encoding: self.encoding })
    }

    /// The text for a format in which only ASCII counts, such as PEM or a token. Its comments may have any encoding, and
    /// a part that was appended may have a mark of its own, or the zeros of UTF-16.
    pub fn into_ascii_format(mut self) -> String {
        self.text.retain(|letter| ![MARK, STRAY, '\0'].contains(&letter));
        self.text
    }

    fn push(&mut self, letter: Option<char>) {
        if letter.is_none() {
            self.strays.push(self.text.len());
        }
        self.text.push(letter.unwrap_or(STRAY));
    }

    fn push_stray_for(&mut self, bytes: &[u8]) {
        if !bytes.is_empty() {
            self.push(None);
        }
    }
}

impl Encoding {
    /// The encoding of a file, and its bytes after the mark.
    fn of(bytes: &[u8]) -> (Encoding, &[u8]) {
        match bytes {
            [0xef, 0xbb, 0xbf, body @ ..] => (Encoding::Utf8, body),
            [0xff, 0xfe, 0, 0, body @ ..] => (Encoding::Utf32(Order::Little), body),
            [0, 0, 0xfe, 0xff, body @ ..] => (Encoding::Utf32(Order::Big), body),
            [0xff, 0xfe, body @ ..] => (Encoding::Utf16(Order::Little), body),
            [0xfe, 0xff, body @ ..] => (Encoding::Utf16(Order::Big), body),
            _ => {
                let order = [Order::Little, Order::Big].into_iter().find(|order| order.fits_utf16(bytes));
                (order.map_or(Encoding::Utf8, Encoding::Utf16), bytes)
            }
        }
    }

    fn name(self) -> &'static str {
        match self {
            Encoding::Utf8 => "UTF-8",
            Encoding::Utf16(_) => "UTF-16",
            Encoding::Utf32(_) => "UTF-32",
        }
    }
}

impl Order {
    fn big_endian<const N: usize>(self, mut unit: [u8; N]) -> [u8; N] {
        if self == Order::Little {
            unit.reverse();
        }
        unit
    }

    /// True if the bytes are mostly ASCII in UTF-16. A text in UTF-8 may have zeros too, but not in every other place.
    fn fits_utf16(self, bytes: &[u8]) -> bool {
        let (pairs, rest) = bytes.as_chunks();
        let is_ascii =
            |pair: &&[u8; 2]| matches!(self.big_endian(**pair), [0, b'\t' | b'\n' | b'\r' | b' '..=b'~']);
        // A file in UTF-8 to which UTF-16 was appended must not lose its start.
        let is_whole =
            rest.is_empty() && pairs.first().as_ref().is_some_and(is_ascii) && !pairs.contains(&[0, 0]);
        is_whole && 4 * pairs.iter().filter(is_ascii).count() > 3 * pairs.len()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn text(bytes: &[u8]) -> Result<String, String> {
        TextFile::decode(bytes).into_text().map_err(|error| error.to_string())
    }

    #[test]
    fn every_form_gives_the_same_text() {
        let plain = "name = \"café 🐑\"\r\ncount = 1\r\n";
        let marked = format!("{MARK}{plain}");
        let mut forms: Vec<Vec<u8>> = vec![marked.clone().into()];
        for written in [plain, &marked] {
            forms.push(written.encode_utf16().flat_map(u16::to_le_bytes).collect());
            forms.push(written.encode_utf16().flat_map(u16::to_be_bytes).collect());
        }
        forms.push(marked.chars().map(u32::from).flat_map(u32::to_le_bytes).collect());
        forms.push(marked.chars().map(u32::from).flat_map(u32::to_be_bytes).collect());
        for form in forms {
            assert_eq!(text(&form).as_deref(), Ok(plain), "{form:x?}");
            assert!(!TextFile::decode(&form).is_plain());
        }
    }

    #[test]
    fn plain_text_stays_as_it_is() {
        for plain in ["", "a", "one\0two\0", "a\0\0\0", "aba\0a\0a\0a\0a\0", "a\u{feff}b", "\u{fffd}"] {
            assert_eq!(text(plain.as_bytes()).as_deref(), Ok(plain));
            assert!(TextFile::decode(plain.as_bytes()).is_plain());
        }
    }

    #[test]
    fn bytes_that_are_no_character_are_named_by_their_line() {
        for (bytes, start) in [
            (&b"a\ncaf\xe9\n"[..], "line 2 is not valid UTF-8;"),
            (b"\xff\xfea\0\n\0b", "line 2 is not valid UTF-16;"),
            (b"\xfe\xff\xd8\0\0a", "line 1 is not valid UTF-16;"),
            (b"\xff\xfe\0\0\0\0\x20\0", "line 1 is not valid UTF-32;"),
        ] {
            assert!(text(bytes).is_err_and(|error| error.starts_with(start)), "{start}");
        }
    }

    #[test]
    fn an_ascii_format_may_be_joined_from_parts() {
        let joined = b"# caf\xe9\n\xef\xbb\xbfa\n\xff\xfeb\0\n\0";
        assert_eq!(TextFile::decode(joined).into_ascii_format(), "# caf\na\nb\n");
    }

    #[test]
    fn an_endless_input_is_too_large() {
        assert!(matches!(TextFile::read(io::repeat(b'a'), 9), Err(ReadError::TooLarge { bytes_max: 9 })));
        assert!(TextFile::read(&b"abc"[..], 3).is_ok());
    }
}
