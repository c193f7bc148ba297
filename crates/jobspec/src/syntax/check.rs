//! Reports invalid characters, before all other errors.

use super::cursor::Parser;
use super::token::{Kind, Token};

/// The number of errors of each kind, reported or not.
#[derive(Default)]
struct ErrorCounts {
    bitwise: usize,
    backticks: usize,
    apostrophes: usize,
    semicolons: usize,
}

impl ErrorCounts {
    /// Whether to report another error of this kind. Foreign operators and quotes tend to repeat, so a few reports
    /// suffice. Only the first quote of a pair is reported.
    fn should_report(&mut self, kind: Kind) -> bool {
        let nth = |count: &mut usize| std::mem::replace(count, *count + 1);
        match kind {
            Kind::BitAnd | Kind::BitOr | Kind::BitXor | Kind::BitNot => nth(&mut self.bitwise) < 4,
            Kind::Backtick => matches!(nth(&mut self.backticks), 0 | 2),
            Kind::Apostrophe => matches!(nth(&mut self.apostrophes), 0 | 2),
            Kind::Semicolon => nth(&mut self.semicolons) == 0,
            _ => true,
        }
    }
}

impl Parser {
    pub(crate) fn check_tokens(&mut self, tokens: &[Token]) {
        let mut met = ErrorCounts::default();
        for token in tokens {
            if met.should_report(token.kind)
                && let Some((summary, detail)) = self.complaint(*token)
            {
                self.report(summary, &detail, token.range);
            }
        }
    }

    fn complaint(&self, token: Token) -> Option<(&'static str, String)> {
        const BITWISE: &str = "Bitwise operators are not supported.";
        const CHARACTER: &str = "Invalid character";
        let (summary, detail) = match token.kind {
            Kind::BitAnd => ("Unsupported operator", format!("{BITWISE} Did you mean boolean AND (\"&&\")?")),
            Kind::BitOr => ("Unsupported operator", format!("{BITWISE} Did you mean boolean OR (\"||\")?")),
            Kind::BitNot => ("Unsupported operator", format!("{BITWISE} Did you mean boolean NOT (\"!\")?")),
            Kind::BitXor => ("Unsupported operator", BITWISE.to_owned()),
            Kind::Backtick => (CHARACTER, "The \"`\" character is not valid. To create a multi-line string, use the \"heredoc\" syntax, like \"<<EOT\".".to_owned()),
            Kind::Apostrophe => (CHARACTER, "Single quotes are not valid. Use double quotes (\") to enclose strings.".to_owned()),
            Kind::Semicolon => (CHARACTER, "The \";\" character is not valid. Use newlines to separate arguments and blocks, and commas to separate items in collection values.".to_owned()),
            Kind::QuotedNewline => ("Invalid multi-line string", "Quoted strings may not be split over multiple lines. To produce a multi-line string, either use the \\n escape to represent a newline character or use the \"heredoc\" multi-line template syntax.".to_owned()),
            Kind::Invalid if ["\u{201c}", "\u{201d}"].contains(&self.text(token.range)) => (CHARACTER, "\"Curly quotes\" are not valid here. These can sometimes be inadvertently introduced when sharing code via documents or discussion forums. It might help to replace the character with a \"straight quote\".".to_owned()),
            Kind::Invalid => (CHARACTER, "This character is not used within the language.".to_owned()),
            _ => return None,
        };
        Some((summary, detail))
    }
}
