//! Converts job files in HCL2 or HCL's JSON syntax to the JSON of the jobs API.
//!
//! [`parse`] works like `POST /v1/jobs/parse`, in four steps: parsing (`syntax`), variables and locals (`variables`),
//! evaluation (`eval`, `functions`), and table-driven decoding (`schema`, `decode`). [`canonicalize`] applies
//! client-side defaults, [`layout`] formats a file, and [`node_pool`] parses a node pool file.
//!
//! Errors are [`Diagnostics`] with Nomad's wording. Each parse has one budget of bytes and steps (`limits`), and no
//! input causes a panic. The crate accesses no files, clock or environment; see [`Options`].

mod body;
mod canonical;
mod decode;
mod diagnostic;
mod eval;
mod functions;
mod layout;
mod limits;
mod node_pool;
mod number;
mod options;
mod output;
mod parse;
mod places;
mod position;
pub mod saved;
mod schema;
mod suggest;
mod syntax;
mod value;
mod variables;

pub use canonical::canonicalize;
pub use diagnostic::{Diagnostic, Diagnostics, Severity, Subject};
pub use gotext::budget::Cancel;
pub use layout::layout;
pub use limits::{MAX_NESTING, MAX_TEXT};
pub use node_pool::node_pool;
pub use options::{FileError, Files, Given, Options, Request};
pub use parse::{parse, parse_request};
pub use places::Places;
pub use position::Position;
pub use schema::keys::keys;
pub use schema::outline::{BlockOutline, KeyOutline, outline};
pub use variables::submitted::{Submitted, submitted};
