//! Parsed JSON that borrows its texts. A `serde_json::Value` allocates each key and each map's nodes, which was a fifth of
//! a registration.
//!
//! The parser explains no error. `serde_json` does that, and also reads escapes and numbers.

use std::borrow::Cow;

use serde_json::{Number, Value};

/// Deeper values are left to `serde_json`, which has a limit of its own.
const DEPTH_MAX: usize = 64;

pub(super) enum Tree<'a> {
    Null,
    Bool(bool),
    Number(Number),
    String(Cow<'a, str>),
    Array(Vec<Tree<'a>>),
    /// As in a `Value`: sorted by key, and with only the last of equal keys.
    Object(Vec<(Cow<'a, str>, Tree<'a>)>),
}

impl<'a> Tree<'a> {
    /// The object with which `body` begins. `None` does not mean that the body is invalid.
    pub(super) fn parse_object(body: &'a [u8]) -> Option<Tree<'a>> {
        let mut parser = Parser { text: str::from_utf8(body).ok()?, at: 0 };
        parser.take(b'{')?;
        parser.object(DEPTH_MAX)
    }

    pub(super) fn of(value: &'a Value) -> Tree<'a> {
        match value {
            Value::Null => Tree::Null,
            Value::Bool(on) => Tree::Bool(*on),
            Value::Number(number) => Tree::Number(number.clone()),
            Value::String(text) => Tree::String(text.into()),
            Value::Array(items) => Tree::Array(items.iter().map(Tree::of).collect()),
            Value::Object(map) => {
                Tree::Object(map.iter().map(|(key, value)| (key.into(), Tree::of(value))).collect())
            }
        }
    }

    #[inline]
    pub(super) fn is_null(&self) -> bool {
        matches!(self, Tree::Null)
    }

    #[inline]
    pub(super) fn as_number(&self) -> Option<&Number> {
        match self {
            Tree::Number(number) => Some(number),
            _ => None,
        }
    }
}

struct Parser<'a> {
    text: &'a str,
    at: usize,
}

impl<'a> Parser<'a> {
    fn value(&mut self, depth_left: usize) -> Option<Tree<'a>> {
        match self.next_mark()? {
            b'{' => self.object(depth_left.checked_sub(1)?),
            b'[' => self.array(depth_left.checked_sub(1)?),
            b'"' => self.string().map(Tree::String),
            _ => self.word(),
        }
    }

    /// Like the next three, it begins after the value's first byte.
    fn object(&mut self, depth_left: usize) -> Option<Tree<'a>> {
        let mut entries = Vec::new();
        while self.has_more(b'}', entries.is_empty())? {
            self.take(b'"')?;
            let key = self.string()?;
            self.take(b':')?;
            entries.push((key, self.value(depth_left)?));
        }
        // Most keys differ in their first byte, which needs no call to compare.
        entries.sort_unstable_by(|(one, _), (other, _)| {
            one.as_bytes().first().cmp(&other.as_bytes().first()).then_with(|| one.cmp(other))
        });
        // The sort has forgotten which of two equal keys came last, so those are left to `serde_json`.
        entries.windows(2).all(|pair| pair[0].0 != pair[1].0).then_some(Tree::Object(entries))
    }

    fn array(&mut self, depth_left: usize) -> Option<Tree<'a>> {
        let mut items = Vec::new();
        while self.has_more(b']', items.is_empty())? {
            items.push(self.value(depth_left)?);
        }
        Some(Tree::Array(items))
    }

    fn string(&mut self) -> Option<Cow<'a, str>> {
        /// `serde_json` is quicker for a longer text, although it copies it.
        const BORROWED_BYTES_MAX: usize = 128;
        let start = self.at;
        let bytes = self.text.as_bytes();
        let near = &bytes[start..bytes.len().min(start + BORROWED_BYTES_MAX)];
        if let Some(length) = near.iter().position(|byte| matches!(byte, b'"' | b'\\' | ..b' '))
            && near[length] == b'"'
        {
            self.at += length + 1;
            return self.text.get(start..start + length).map(Cow::Borrowed);
        }
        let quote = start - 1;
        let mut texts = serde_json::Deserializer::from_str(self.text.get(quote..)?).into_iter::<String>();
        let text = texts.next()?.ok()?;
        self.at = quote + texts.byte_offset();
        Some(Cow::Owned(text))
    }

    fn word(&mut self) -> Option<Tree<'a>> {
        let start = self.at - 1;
        let rest = &self.text.as_bytes()[self.at..];
        self.at += rest.iter().position(|byte| matches!(byte, b',' | b'}' | b']' | ..=b' '))?;
        let word = self.text.get(start..self.at)?;
        Some(match word.as_bytes() {
            b"null" => Tree::Null,
            b"true" => Tree::Bool(true),
            b"false" => Tree::Bool(false),
            _ => Tree::Number(word.parse().ok()?),
        })
    }

    /// Takes the comma before the next entry, or the `end` of the entries.
    fn has_more(&mut self, end: u8, is_first: bool) -> Option<bool> {
        match self.next_mark()? {
            mark if mark == end => Some(false),
            _ if is_first => {
                self.at -= 1;
                Some(true)
            }
            b',' => Some(true),
            _ => None,
        }
    }

    fn take(&mut self, mark: u8) -> Option<()> {
        (self.next_mark()? == mark).then_some(())
    }

    /// Takes the next byte that is no white space.
    #[inline]
    fn next_mark(&mut self) -> Option<u8> {
        loop {
            let byte = *self.text.as_bytes().get(self.at)?;
            self.at += 1;
            if !matches!(byte, b' ' | b'\n' | b'\t' | b'\r') {
                return Some(byte);
            }
        }
    }
}
