//! Judges a source without fetching it.

use std::collections::BTreeMap;

use crate::{Mode, source};

/// Why no node would fetch from this source. The reason does not repeat the source, which may hold a key.
pub fn refusal(text: &str) -> Option<String> {
    let error = source::read(text, &BTreeMap::new(), Mode::Any).err()?;
    Some(error.to_string().replace(&format!(" {:?}", text.trim()), ""))
}
