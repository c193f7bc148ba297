//! Go's text formats: numbers, quoted strings and regular expressions. Clients depend on Nomad's exact output, much of
//! which comes from Go's standard library.

pub mod number;
mod quote;
pub mod regexp;

pub use quote::{is_printed, quote, quote_ascii, quote_letter, quote_letter_ascii};
