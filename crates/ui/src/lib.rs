//! The web interface: a URL, a snapshot and the viewer's rights in, a page out.
//!
//! This crate does no I/O. A page or a form that needs the HTTP API names a [`Call`]; the server makes the call and
//! renders again. See docs/internals/web-interface.md.

mod act;
pub mod assets;
mod bookmarks;
mod call;
pub mod changes;
mod context;
mod health;
pub mod order;
mod overview;
mod page;
mod part;
mod path;
mod regions;
mod rights;
mod selection;
pub mod shell;
pub mod terminal;
mod url;

pub use act::act;
pub use call::{Answer, Answers, Call};
pub use context::{Context, Interrupt, JobFilter};
pub use overview::Overview;
pub use page::Page;
pub use page::logs::{LogSource, log_sources};
pub use part::chart::Chart;
pub use part::counts::{Counts, Generation};
pub use path::render;
pub use regions::{Absence, Regions};
use rights::Need;
pub use rights::{Rights, Session};
pub use url::{Url, encode};
