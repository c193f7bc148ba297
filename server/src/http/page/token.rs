//! The token of a page: an item's position in its list, and the text that clients get for it.

use std::cmp::Ordering;
use std::fmt::{self, Write};

use api::query::{ReadOptions, percent_decode};

/// All items of one list have the same parts. The parts are compared one by one: as one text, `a-b.x` would sort before
/// `a.x`.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct Token {
    index: Option<u64>,
    namespace: Option<String>,
    name: String,
}

impl Token {
    /// For a list in the order of ids or names.
    pub(in crate::http) fn name(name: impl Into<String>) -> Token {
        Token { index: None, namespace: None, name: name.into() }
    }

    /// For a list in the order of namespaces, and of names within each.
    pub fn in_namespace(namespace: &str, name: &str) -> Token {
        Token { namespace: Some(namespace.to_owned()), ..Token::name(name) }
    }

    /// For a list in the order of creation. With an id prefix, it is in the order of ids instead.
    pub(in crate::http) fn created(options: &ReadOptions, create_index: u64, id: String) -> Token {
        Token { index: options.prefix.is_empty().then_some(create_index), ..Token::name(id) }
    }

    /// Orders by `index` first. One write can give many objects the same.
    pub fn at(self, index: u64) -> Token {
        Token { index: Some(index), ..self }
    }

    /// True if the item belongs to an earlier page than the requested one. Clients also make tokens themselves: one that
    /// ends early stands for all items that begin so, and one without its number for the first page.
    pub fn is_before_page(&self, options: &ReadOptions) -> bool {
        let count = 1 + usize::from(self.index.is_some()) + usize::from(self.namespace.is_some());
        let mut parts = options.next_token.splitn(count, '.');
        let mut order = Ordering::Equal;
        if let Some(index) = self.index {
            let Some(Ok(first)) = parts.next().map(str::parse) else { return false };
            order = index.cmp(&first);
        }
        for (own, first) in self.namespace.iter().chain([&self.name]).zip(parts) {
            order = order.then_with(|| own.cmp(&percent_decode(first, false)));
        }
        order == if options.reverse { Ordering::Greater } else { Ordering::Less }
    }
}

impl fmt::Display for Token {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        if let Some(index) = self.index {
            write!(out, "{index}.")?;
        }
        if let Some(namespace) = &self.namespace {
            escape(namespace, b"%.", out)?;
            out.write_char('.')?;
        }
        escape(&self.name, b"%", out)
    }
}

/// The token travels in a header, where only visible ASCII arrives unchanged. A job's id may hold any character.
fn escape(text: &str, reserved: &[u8], out: &mut fmt::Formatter<'_>) -> fmt::Result {
    text.bytes().try_for_each(|byte| match byte.is_ascii_graphic() && !reserved.contains(&byte) {
        true => out.write_char(byte.into()),
        false => write!(out, "%{byte:02X}"),
    })
}
