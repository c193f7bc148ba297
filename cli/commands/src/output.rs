//! Output formatting: tables, aligned blocks, short IDs, relative times.
//!
//! This module only builds text; the commands print it. Column gaps, empty cells and units match Nomad's, because
//! scripts parse them. Tables and progress lines escape control characters; other lines have to pass each of a user's
//! texts through [`visible`], or quote it.

mod json;
mod monitor;
mod omitted_fields;
mod paint;
mod prefixed;
mod screened;
mod table;
mod time;

pub use ::template::{TemplateError, render};
pub use json::{escape_controls, pretty};
pub use monitor::monitor_line;
pub use omitted_fields::complete;
pub use paint::{Color, Paint};
pub use prefixed::Prefixed;
pub use runtime::text::visible;
pub use screened::{listed, screened};
pub use table::{key_values, list, list_with_blanks};
pub use time::{absolute, absolute_text, difference, timestamp};

/// Characters of a short id.
const SHORT_ID: usize = 8;

/// An id as it is shown: the first eight characters, or all of it with `-verbose`.
pub fn id(id: &str, verbose: bool) -> &str {
    if verbose { id } else { id.get(..SHORT_ID).unwrap_or(id) }
}

/// The text, or `<none>` when it is empty.
pub fn or_none(text: &str) -> &str {
    if text.is_empty() { table::NONE } else { text }
}
