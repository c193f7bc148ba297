//! The core of the Sentinel policy language, with the imports that need no other system.
//!
//! A [`Policy`] is parsed once and then judges any number of [`Subject`]s. This crate knows nothing of jobs or of
//! enforcement levels, and the time is an argument. `docs/internals/policies.md` gives the reasons for its design.

mod budget;
mod builtin;
mod error;
mod failure;
mod heap;
mod import;
mod lexer;
pub mod limits;
mod machine;
mod number;
mod operator;
mod parser;
mod patterns;
mod policy;
mod precheck;
mod show;
mod subject;
mod syntax;
mod value;
mod words;

pub use budget::Budget;
pub use error::{ConvertError, Position, SyntaxError};
pub use failure::Failure;
pub use import::nomad_var::Variables;
pub use policy::Policy;
pub use precheck::precheck;
pub use subject::Subject;
