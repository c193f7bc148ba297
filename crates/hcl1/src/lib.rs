//! The syntax of HCL version 1, in which Nomad's users write agent configurations and ACL policies.
//!
//! Existing files use what only that version allows: quoted keys inside a block, keys with dots, several keys on one
//! line. Libraries and the parser of job files read version 2. Nothing is evaluated or merged: `${…}` stays as written.

mod parser;

/// A place in a text. Lines and characters are counted from 1.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Position {
    pub line: u32,
    pub column: u32,
}

/// `key = value` or `key "label" { … }`.
#[derive(Debug, Clone, PartialEq)]
pub struct Item {
    pub at: Position,
    pub key: String,
    pub labels: Vec<String>,
    pub node: Node,
}

/// A value and where it starts.
#[derive(Debug, Clone, PartialEq)]
pub struct Node {
    pub at: Position,
    pub value: Value,
    /// The text of a number that would be printed in another way, such as `0755` or `2.20`.
    pub spelling: Option<String>,
}

#[derive(Debug, Clone, PartialEq)]
pub enum Value {
    /// Only in JSON.
    Null,
    Bool(bool),
    Integer(i64),
    Float(f64),
    Text(String),
    List(Vec<Node>),
    /// Items in the order of the text, repeated keys included.
    Block(Vec<Item>),
}

/// Where and why a text is not HCL.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("line {}: {message}", at.line)]
pub struct SyntaxError {
    pub at: Position,
    pub message: String,
    /// What Nomad says about the same mistake, where that is known.
    pub go_text: Option<String>,
}

/// Parses a whole file.
///
/// # Errors
/// The first mistake in the text.
pub fn parse(text: &str) -> Result<Vec<Item>, SyntaxError> {
    parser::document(text, false)
}

/// Parses HCL's JSON form. Unlike a JSON library, it keeps positions and repeated keys.
///
/// # Errors
/// The first mistake in the text.
pub fn parse_json(text: &str) -> Result<Vec<Item>, SyntaxError> {
    parser::document(text, true)
}
