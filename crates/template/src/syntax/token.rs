//! The tokens of a template.

use std::fmt::{self, Display, Formatter};

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Kind {
    /// Lexing stopped at an error.
    Error,
    End,
    /// Text between actions.
    Text,
    LeftDelimiter,
    RightDelimiter,
    Space,
    /// `=`
    Assign,
    /// `:=`
    Declare,
    Pipe,
    LeftParenthesis,
    RightParenthesis,
    /// Any other printable character.
    Character,
    Bool,
    CharacterConstant,
    Number,
    Quoted,
    Raw,
    /// `.name`
    Field,
    Identifier,
    /// `$name`
    Variable,
    Dot,
    Nil,
    /// `if`, `range`, `end` and so on.
    Keyword,
}

#[derive(Debug, Clone, Copy)]
pub(super) struct Token<'s> {
    pub(super) kind: Kind,
    /// Start position, in bytes.
    pub(super) offset: usize,
    /// One-based.
    pub(super) line: usize,
    pub(super) text: &'s str,
}

impl Token<'_> {
    pub(super) fn is_keyword(&self, word: &str) -> bool {
        self.kind == Kind::Keyword && self.text == word
    }
}

/// Formats a token for error messages.
impl Display for Token<'_> {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        match self.kind {
            Kind::End => f.write_str("EOF"),
            Kind::Error => f.write_str(self.text),
            Kind::Keyword | Kind::Dot | Kind::Nil => write!(f, "<{}>", self.text),
            _ if self.text.chars().count() > 10 => {
                let start: String = self.text.chars().take(10).collect();
                write!(f, "{}...", gotext::quote(&start))
            }
            _ => f.write_str(&gotext::quote(self.text)),
        }
    }
}
