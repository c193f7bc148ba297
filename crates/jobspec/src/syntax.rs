//! The syntax of job files: text to tree. Both forms, the native one and JSON, lead to the same expressions.

mod body;
mod check;
mod collection;
mod cursor;
mod escape;
mod expression;
pub(crate) mod json;
mod lexeme;
mod scanner;
mod steps;
mod template;
mod template_tree;
mod token;
pub(crate) mod tree;

use std::rc::Rc;

use gotext::line_ends;

use crate::diagnostic::Diagnostic;
use crate::position::{Position, Range};
use cursor::Parser;
use tree::{Body, Expression};

pub(crate) use scanner::scan;
pub(crate) use template_tree::as_text;
pub(crate) use token::{Kind, Token};

/// Parses a file. The returned body is only valid if there are no diagnostics.
pub(crate) fn parse_file(source: &Rc<str>, text: usize, file: &Rc<str>) -> (Body, Vec<Diagnostic>) {
    let mut parser = Parser::new(scanner::scan(source, text, Position::START), source.clone(), file.clone());
    let mut body = parser.body(token::Kind::End);
    body.range.start = Position::START;
    if let Some((at, line)) = line_ends::bare_return(source) {
        let start = Position::START.after(&source[..at]);
        let mut places = parser.diagnostics.iter().filter_map(|found| found.subject.as_ref());
        // Among proper lines it is a stray character, for which Nomad's message is right.
        if line == 1 || !places.any(|place| place.start.byte == at) {
            let subject = parser.subject(Range { text, start, end: start.after("\r") });
            let detail = format!("Here {}.", line_ends::BARE_RETURN);
            return (body, vec![Diagnostic::error(Some(subject), "Invalid line end", &detail)]);
        }
    }
    (body, parser.diagnostics)
}

/// Parses an unquoted template that begins at `start`. Returns no expression on error.
pub(crate) fn parse_template(
    source: &Rc<str>,
    text: usize,
    file: &Rc<str>,
    start: Position,
) -> (Option<Expression>, Vec<Diagnostic>) {
    let mut parser = Parser::new(scanner::scan_template(source, text, start), source.clone(), file.clone());
    let expression = parser.whole_template().ok().filter(|_| parser.reported == 0);
    (expression, parser.diagnostics)
}

/// Parses a text that is a single expression. Returns no expression on error.
pub(crate) fn parse_expression(
    source: &Rc<str>,
    text: usize,
    file: &Rc<str>,
    start: Position,
) -> (Option<Expression>, Vec<Diagnostic>) {
    let mut parser = Parser::new(scanner::scan(source, text, start), source.clone(), file.clone());
    parser.push_newlines(false);
    let before = parser.reported;
    let expression = parser.expression().ok().filter(|_| parser.reported == before);
    let next = parser.peek();
    if next.kind != token::Kind::End {
        parser.report_first(
            "Extra characters after expression",
            "An expression was successfully parsed, but extra characters were found after it.",
            next.range,
        );
    }
    (expression, parser.diagnostics)
}
