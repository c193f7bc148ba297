//! Undoes one kind of escaping at a time, and remembers where in the message each byte came from.

/// The bytes that an escape at the start of a text stands for, and the length of that escape.
type Escape = Option<(Vec<u8>, usize)>;

const KINDS: [fn(&[u8]) -> Escape; 5] = [backslash, percent, form, entity, shell];

pub(super) struct Unescaped {
    pub(super) bytes: Vec<u8>,
    /// The offset in the message of each byte, and of the end.
    pub(super) origins: Vec<usize>,
}

impl Unescaped {
    pub(super) fn of(message: &[u8]) -> Unescaped {
        Unescaped { bytes: message.to_vec(), origins: (0..=message.len()).collect() }
    }

    /// One text for each kind of escape that this one has.
    pub(super) fn next_layers(&self) -> impl Iterator<Item = Unescaped> {
        KINDS.into_iter().map(|kind| self.without(kind)).filter(|inner| inner.bytes != self.bytes)
    }

    fn without(&self, kind: fn(&[u8]) -> Escape) -> Unescaped {
        let (mut bytes, mut origins, mut at) = (Vec::new(), Vec::new(), 0);
        while at < self.bytes.len() {
            let escape = kind(&self.bytes[at..]);
            bytes.extend_from_slice(escape.as_ref().map_or(&self.bytes[at..=at], |(meant, _)| meant));
            origins.resize(bytes.len(), self.origins[at]);
            at += escape.map_or(1, |(_, length)| length);
        }
        origins.push(self.origins[at]);
        Unescaped { bytes, origins }
    }
}

/// As in Go, JSON, Rust, Python and the text form of protocol buffers.
fn backslash(text: &[u8]) -> Escape {
    let hexadecimal = |from: usize, to: usize| number(text.get(from..to)?, 16);
    match text.strip_prefix(b"\\")? {
        [b'x', ..] => byte(hexadecimal(2, 4)?, 4),
        [b'U', ..] => letter(hexadecimal(2, 10)?, 10),
        [b'u', b'{', ..] => {
            let end = text.iter().take(10).position(|byte| *byte == b'}')?;
            letter(hexadecimal(3, end)?, end + 1)
        }
        [b'u', ..] => match hexadecimal(2, 6)? {
            high @ 0xd800..0xdc00 => {
                letter(0x10000 + ((high & 0x3ff) << 10) + (hexadecimal(8, 12)? & 0x3ff), 12)
            }
            code => letter(code, 6),
        },
        [b'0'..=b'3', b'0'..=b'7', b'0'..=b'7', ..] => byte(number(&text[1..4], 8)?, 4),
        [name, ..] => {
            let control = b"0abfnrtv".iter().position(|known| known == name);
            Some((vec![control.map_or(*name, |at| b"\0\x07\x08\x0c\n\r\t\x0b"[at])], 2))
        }
        [] => None,
    }
}

fn percent(text: &[u8]) -> Escape {
    byte(number(text.strip_prefix(b"%")?.get(..2)?, 16)?, 3)
}

/// As in the query of a URL.
fn form(text: &[u8]) -> Escape {
    if text.starts_with(b"+") { Some((vec![b' '], 1)) } else { percent(text) }
}

/// As in HTML and XML.
fn entity(text: &[u8]) -> Escape {
    let rest = text.strip_prefix(b"&")?;
    let name = &rest[..rest.iter().take(10).position(|byte| *byte == b';')?];
    let code = match name {
        [b'#', b'x' | b'X', digits @ ..] => number(digits, 16)?,
        [b'#', digits @ ..] => number(digits, 10)?,
        b"amp" => '&'.into(),
        b"apos" => '\''.into(),
        b"gt" => '>'.into(),
        b"lt" => '<'.into(),
        b"quot" => '"'.into(),
        _ => return None,
    };
    letter(code, name.len() + 2)
}

/// An apostrophe between the single quotes of a shell.
fn shell(text: &[u8]) -> Escape {
    let spelling =
        [r"'\''", r#"'"'"'"#].into_iter().find(|spelling| text.starts_with(spelling.as_bytes()))?;
    Some((vec![b'\''], spelling.len()))
}

fn number(digits: &[u8], radix: u32) -> Option<u32> {
    u32::from_str_radix(std::str::from_utf8(digits).ok()?, radix).ok()
}

fn byte(code: u32, length: usize) -> Escape {
    Some((vec![u8::try_from(code).ok()?], length))
}

fn letter(code: u32, length: usize) -> Escape {
    Some((char::from_u32(code)?.to_string().into_bytes(), length))
}
