//! Parses a template into a syntax tree, with Go's error messages and positions.

mod expression;
mod lexer;
mod literal;
mod node;
mod parser;
mod token;

pub(crate) use node::{Branch, Command, Node, Pipe, Word, WordKind};
pub(crate) use parser::{Definitions, parse};

/// A parse error with its one-based line.
#[derive(Debug)]
pub(crate) struct SyntaxError {
    pub(crate) line: usize,
    pub(crate) problem: String,
}
