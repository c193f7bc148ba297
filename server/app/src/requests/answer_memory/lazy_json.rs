//! A JSON document whose parts are encoded only when they are needed, so that it never has to be in memory as a whole.

use std::ops::Range;
use std::sync::Arc;

use bytes::Bytes;

use super::{Account, CountedBuffer, CountedText};
use crate::requests::error::ApiError;

type MakeItem = dyn Fn(usize, &Account) -> Result<LazyJson, ApiError> + Send + Sync;

/// Compact JSON. A clone copies no text.
#[derive(Clone)]
pub struct LazyJson(Part);

#[derive(Clone)]
enum Part {
    Text(Bytes),
    Sequence(Vec<LazyJson>),
    /// Items with commas between them. `kept` is the size in bytes of what `make` owns.
    Items {
        left: Range<usize>,
        kept: usize,
        make: Arc<MakeItem>,
    },
}

/// What has yet to be read of a document, with the next part last.
pub struct JsonCursor(Vec<LazyJson>);

impl From<CountedText> for LazyJson {
    fn from(text: CountedText) -> Self {
        LazyJson(Part::Text(text.into_bytes()))
    }
}

impl From<&'static str> for LazyJson {
    fn from(text: &'static str) -> Self {
        LazyJson(Part::Text(text.into()))
    }
}

impl LazyJson {
    pub fn sequence(parts: impl Into<Vec<LazyJson>>) -> Self {
        LazyJson(Part::Sequence(parts.into()))
    }

    /// A value that is made when its reader gets to it. `make` runs again if it has found no room.
    pub fn later(make: impl Fn(&Account) -> Result<LazyJson, ApiError> + Send + Sync + 'static) -> Self {
        LazyJson(Part::Items { left: 0..1, kept: 0, make: Arc::new(move |_, account| make(account)) })
    }

    /// The same for several values, with commas between them.
    pub fn items<T: Send + Sync + 'static>(
        items: Vec<T>,
        make: impl Fn(&T, &Account) -> Result<LazyJson, ApiError> + Send + Sync + 'static,
    ) -> Self {
        LazyJson(Part::Items {
            left: 0..items.len(),
            kept: items.capacity() * size_of::<T>(),
            make: Arc::new(move |at, account| make(&items[at], account)),
        })
    }

    /// The same in brackets.
    pub fn list<T: Send + Sync + 'static>(
        items: Vec<T>,
        make: impl Fn(&T, &Account) -> Result<LazyJson, ApiError> + Send + Sync + 'static,
    ) -> Self {
        LazyJson::items(items, make).in_brackets()
    }

    pub fn in_brackets(self) -> Self {
        LazyJson::sequence(["[".into(), self, "]".into()])
    }

    /// Replaces the values of blank members, such as `"Job":null`, in the order in which they stand in `text`. A user's
    /// string cannot look like one, because quotes are escaped there; but `text` must have no free-form object.
    pub fn filled<'a>(
        text: CountedText,
        members: impl IntoIterator<Item = (&'a str, LazyJson)>,
    ) -> Result<Self, ApiError> {
        let mut rest = text.into_bytes();
        let mut parts = Vec::new();
        for (blank, value) in members {
            let found = memchr::memmem::find(&rest, blank.as_bytes()).zip(blank.find(':'));
            let (start, colon) =
                found.ok_or_else(|| ApiError::Internal(format!("the response lacks {blank}")))?;
            let before = rest.split_to(start + blank.len()).slice(..=start + colon);
            parts.extend([LazyJson(Part::Text(before)), value]);
        }
        parts.push(LazyJson(Part::Text(rest)));
        Ok(LazyJson::sequence(parts))
    }

    /// For a text that is kept or decoded.
    pub fn whole(self, account: &Account) -> Result<CountedText, ApiError> {
        let mut cursor = self.cursor();
        let mut buffer = CountedBuffer::new(account);
        while let Some(text) = cursor.read(super::SMALL, account)? {
            buffer.push(&text)?;
        }
        buffer.finish()
    }

    pub fn cursor(self) -> JsonCursor {
        JsonCursor(vec![self])
    }

    fn kept(&self) -> usize {
        size_of::<Self>()
            + match &self.0 {
                Part::Text(_) => 0,
                Part::Sequence(parts) => parts.iter().map(LazyJson::kept).sum(),
                Part::Items { kept, .. } => *kept,
            }
    }
}

impl JsonCursor {
    /// Up to `most` further bytes, or `None` at the end. After an error, the next call tries the same item again.
    pub fn read(&mut self, most: usize, account: &Account) -> Result<Option<Bytes>, ApiError> {
        while let Some(LazyJson(next)) = self.0.last_mut() {
            match next {
                Part::Text(text) if text.len() > most => return Ok(Some(text.split_to(most))),
                Part::Items { left, make, .. } if left.start < left.end => {
                    let item = make(left.start, account)?;
                    let needs_comma = left.start > 0;
                    left.start += 1;
                    self.0.push(item);
                    if needs_comma {
                        return Ok(Some(Bytes::from_static(b",")));
                    }
                }
                _ => match self.0.pop().map(|finished| finished.0) {
                    Some(Part::Text(text)) => return Ok(Some(text)),
                    Some(Part::Sequence(parts)) => self.0.extend(parts.into_iter().rev()),
                    _ => {}
                },
            }
        }
        Ok(None)
    }

    /// The bytes that the rest takes, apart from its texts, which have their own reservations.
    pub fn kept(&self) -> usize {
        self.0.iter().map(LazyJson::kept).sum()
    }
}
