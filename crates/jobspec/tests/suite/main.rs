//! Tests of job files through the public interface.
#![expect(clippy::unwrap_used, reason = "helpers of tests may unwrap as tests may")]

mod command_line;
mod corpus;
mod expressions;
mod hostile;
mod syntax_errors;
