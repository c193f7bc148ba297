//! Go's text formats: numbers, quoted strings, versions and regular expressions. Clients depend on Nomad's exact output, much of
//! which comes from Go's standard library.
//!
//! Job files and templates both evaluate such texts for callers who are not trusted, so the [`budget`] that they share
//! is here too. So is the [`Redaction`] of secrets, which has to read every kind of quoting, and the reader of a
//! [`text_file`] that people have written.

pub mod budget;
mod host_port;
pub mod line_ends;
pub mod number;
mod quote;
mod redaction;
pub mod regexp;
pub mod spelling;
pub mod strconv;
pub mod text_file;
mod trim;
mod unquote;
mod url_secrets;
pub mod version;

pub use host_port::{host_port, split_host_port};
pub use quote::{is_printed, quote, quote_ascii, quote_letter, quote_letter_ascii};
pub use redaction::Redaction;
pub use trim::trim;
pub use unquote::{unquote, unquote_letter};
pub use url_secrets::{url_secrets, without_url_secrets};
