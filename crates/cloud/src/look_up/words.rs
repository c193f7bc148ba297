//! The `key=value` words of an entry. Only those that a provider has read as public are ever shown.

use std::fmt::Display;

use super::{HIDDEN, InvalidLookUp};

const NAME_MAX: usize = 32;

pub(super) struct Words(Vec<Word>);

struct Word {
    key: String,
    value: String,
    read_as: Option<Secrecy>,
}

#[derive(Clone, Copy)]
enum Secrecy {
    Public,
    Secret,
}

impl Words {
    /// A value may be in Go's double quotes, and blanks may surround the `=`.
    pub(super) fn read(entry: &str) -> Result<Words, InvalidLookUp> {
        let (mut words, mut rest) = (Vec::<Word>::new(), entry.trim());
        while !rest.is_empty() {
            let wrong = || InvalidLookUp::Word(words.len() + 1);
            let (key, after) = rest.split_once('=').ok_or_else(wrong)?;
            let key = Some(key.trim_end()).filter(|key| is_name(key)).ok_or_else(wrong)?;
            let (value, after) = value(after).ok_or_else(wrong)?;
            if words.iter().any(|word| word.key == key) {
                return Err(InvalidLookUp::Value {
                    key: key.to_owned(),
                    problem: "is given twice".to_owned(),
                });
            }
            words.push(Word { key: key.to_owned(), value, read_as: None });
            rest = after.trim_start();
        }
        Ok(Words(words))
    }

    /// The value of a key, even if it is empty.
    pub(super) fn written(&mut self, key: &str) -> Option<String> {
        self.take(key, Secrecy::Public)
    }

    pub(super) fn text(&mut self, key: &str) -> Option<String> {
        self.written(key).filter(|value| !value.is_empty())
    }

    pub(super) fn secret(&mut self, key: &str) -> String {
        self.take(key, Secrecy::Secret).unwrap_or_default()
    }

    pub(super) fn parsed<T, E: Display>(
        &mut self,
        key: &str,
        parse: impl Fn(&str) -> Result<T, E>,
    ) -> Result<Option<T>, InvalidLookUp> {
        let wrong = |why: E| InvalidLookUp::Value { key: key.to_owned(), problem: why.to_string() };
        self.text(key).map(|text| parse(&text).map_err(wrong)).transpose()
    }

    pub(super) fn unread(&self) -> Vec<String> {
        self.0.iter().filter(|word| word.read_as.is_none()).map(|word| word.key.clone()).collect()
    }

    pub(super) fn shown(&self) -> String {
        let show = |Word { key, value, read_as }: &Word| match read_as {
            Some(Secrecy::Public) if value.contains(' ') => format!("{key}={}", gotext::quote(value)),
            Some(Secrecy::Public) => format!("{key}={value}"),
            Some(Secrecy::Secret) | None => format!("{key}={HIDDEN}"),
        };
        self.0.iter().map(show).collect::<Vec<_>>().join(" ")
    }

    fn take(&mut self, key: &str, secrecy: Secrecy) -> Option<String> {
        let word = self.0.iter_mut().find(|word| word.key == key)?;
        word.read_as = Some(secrecy);
        Some(word.value.clone())
    }
}

/// Whether a text looks like the name of a key or a provider, and so not like a piece of a secret.
pub(super) fn is_name(text: &str) -> bool {
    let is_allowed = |c: char| c.is_ascii_lowercase() || c.is_ascii_digit() || c == '_' || c == '-';
    (1..=NAME_MAX).contains(&text.len()) && text.chars().all(is_allowed)
}

/// The value that follows a `=`, and the rest.
fn value(after: &str) -> Option<(String, &str)> {
    let text = after.trim_start();
    if text.starts_with('"') {
        // The first quote that makes a valid literal is the one that no backslash escapes.
        let mut ends = text.match_indices('"').skip(1).map(|(at, _)| text.split_at(at + 1));
        let (bytes, rest) = ends.find_map(|(quoted, rest)| Some((gotext::unquote(quoted)?, rest)))?;
        return Some((String::from_utf8(bytes).ok()?, rest));
    }
    let (word, rest) = text.split_once(char::is_whitespace).unwrap_or((text, ""));
    // In `region= secret_access_key=…`, the second word is not the region.
    let is_next_word = text.len() < after.len() && word.contains('=');
    Some(if is_next_word { (String::new(), text) } else { (word.to_owned(), rest) })
}
