//! Builds a tree from a template's pieces by matching directives such as `%{ if }` and `%{ endif }`.

use unicode_segmentation::UnicodeSegmentation;

use crate::position::Range;
use crate::value::Value;

use super::cursor::Parser;
use super::template::text_part;
use super::tree::{Expression, For, Kind};

pub(crate) struct Piece {
    pub(crate) kind: PieceKind,
    pub(crate) range: Range,
}

pub(crate) enum PieceKind {
    Text(String),
    Sequence(Expression),
    If(Expression),
    Else,
    EndIf,
    For { key_name: Option<String>, value_name: String, collection: Expression },
    EndFor,
    End,
}

/// Removes the common indentation of a `<<-` heredoc.
pub(crate) fn unindent(pieces: &mut [Piece]) {
    let mut shared = usize::MAX;
    let mut at_start = true;
    let mut starts = Vec::new();
    for (index, piece) in pieces.iter().enumerate() {
        let text = match &piece.kind {
            PieceKind::Text(text) => Some(text.as_str()),
            _ => None,
        };
        if std::mem::take(&mut at_start) {
            match (text, &piece.kind) {
                (Some(text), _) => {
                    let trimmed = text.trim_start();
                    if !trimmed.is_empty() || !text.ends_with('\n') {
                        let indent = text.get(..text.len() - trimmed.len()).unwrap_or_default();
                        shared = shared.min(indent.graphemes(true).count());
                        starts.push(index);
                    }
                }
                (None, PieceKind::End) => {}
                (None, _) => shared = 0,
            }
        }
        at_start = text.is_some_and(|text| text.ends_with('\n'));
    }
    for index in starts {
        let Some(Piece { kind: PieceKind::Text(text), range }) = pieces.get_mut(index) else { continue };
        let cut: usize = text.graphemes(true).take(shared).map(str::len).sum();
        range.start.column += shared;
        range.start.byte += cut;
        text.replace_range(..cut, "");
    }
}

pub(crate) struct Assembler<'a> {
    parser: &'a mut Parser,
    pieces: std::iter::Peekable<std::vec::IntoIter<Piece>>,
    /// The end of the template, which also ends unclosed directives.
    end: Range,
}

/// The terminator of a run of parts.
enum Ended {
    End(Range),
    Else(Range),
    EndIf(Range),
    EndFor(Range),
}

impl<'a> Assembler<'a> {
    /// `whole` is the template's range.
    pub(crate) fn new(parser: &'a mut Parser, pieces: Vec<Piece>, whole: Range) -> Self {
        let end = pieces.last().map_or(whole, |last| last.range);
        Self { parser, pieces: pieces.into_iter().peekable(), end }
    }

    /// Builds all parts. An unmatched closing directive is reported, and parsing continues at the top level.
    pub(crate) fn root(&mut self) -> Vec<Expression> {
        let mut all = Vec::new();
        loop {
            let (parts, ended) = self.parts();
            all.extend(parts);
            let (word, range) = match ended {
                Ended::End(_) => return all,
                Ended::Else(range) => ("else", range),
                Ended::EndIf(range) => ("endif", range),
                Ended::EndFor(range) => ("endfor", range),
            };
            let summary = format!("Unexpected {word} directive");
            let detail = "The control directives within this template are unbalanced.";
            self.parser.report(&summary, detail, range);
        }
    }

    /// Builds parts up to the next closing directive. Adjacent literals are merged.
    fn parts(&mut self) -> (Vec<Expression>, Ended) {
        let mut parts: Vec<Expression> = Vec::new();
        loop {
            let Some(piece) = self.pieces.next() else { return (parts, Ended::End(self.end)) };
            let range = piece.range;
            let part = match piece.kind {
                PieceKind::End => return (parts, Ended::End(range)),
                PieceKind::Else => return (parts, Ended::Else(range)),
                PieceKind::EndIf => return (parts, Ended::EndIf(range)),
                PieceKind::EndFor => return (parts, Ended::EndFor(range)),
                PieceKind::Text(text) => {
                    let mut text = text;
                    let mut range = range;
                    while let Some(PieceKind::Text(more)) = self.pieces.peek().map(|next| &next.kind) {
                        text.push_str(more);
                        if let Some(next) = self.pieces.next() {
                            range = range.to(next.range);
                        }
                    }
                    text_part(&text, range)
                }
                PieceKind::Sequence(expression) => expression,
                PieceKind::If(condition) => self.if_part(condition, range),
                PieceKind::For { key_name, value_name, collection } => {
                    self.for_part(key_name, value_name, collection, range)
                }
            };
            parts.push(part);
        }
    }

    fn template(parts: Vec<Expression>, range: Range) -> Expression {
        let parts = if parts.is_empty() { vec![text_part("", range)] } else { parts };
        let first = parts.first().map_or(range, |part| part.range);
        let range = parts.last().map_or(range, |part| first.to(part.range));
        Expression { kind: Kind::Template(parts), range }
    }

    fn if_part(&mut self, condition: Expression, start: Range) -> Expression {
        let (yes, ended) = self.parts();
        let (no, ended) = match ended {
            Ended::Else(_) => {
                let (no, ended) = self.parts();
                (Some(no), ended)
            }
            ended => (None, ended),
        };
        let end = self.if_end(start, ended);
        let yes = Box::new(Self::template(yes, start));
        let no = Box::new(Self::template(no.unwrap_or_default(), end));
        let kind = Kind::Conditional { condition: Box::new(condition), yes, no };
        Expression { kind, range: start.to(end) }
    }

    /// The end of an `if`. A wrong terminator is reported and consumed.
    fn if_end(&mut self, start: Range, ended: Ended) -> Range {
        let place = self.parser.subject(start);
        let (summary, detail, end) = match ended {
            Ended::EndIf(range) => return range,
            Ended::End(range) => return self.unfinished("if", start, range),
            Ended::Else(range) => (
                "Unexpected else directive",
                format!("Already in the else clause for the if started at {place}."),
                range,
            ),
            Ended::EndFor(range) => (
                "Unexpected endfor directive",
                format!("Expecting an endif directive for the if started at {place}."),
                range,
            ),
        };
        self.parser.report(summary, &detail, end);
        end
    }

    fn unfinished(&mut self, word: &str, start: Range, end: Range) -> Range {
        let place = self.parser.subject(start);
        let detail =
            format!("The {word} directive at {place} is missing its corresponding end{word} directive.");
        self.parser.report("Unexpected end of template", &detail, end);
        end
    }

    fn for_part(
        &mut self,
        key_name: Option<String>,
        value_name: String,
        collection: Expression,
        start: Range,
    ) -> Expression {
        let (parts, ended) = self.parts();
        let end = self.for_end(start, ended);
        let value = Self::template(parts, start);
        let range = start.to(end);
        let parts = For {
            open: start,
            key_name,
            value_name,
            collection,
            key: None,
            value,
            condition: None,
            group: false,
        };
        let tuple = Expression { kind: Kind::For(Box::new(parts)), range };
        Expression { kind: Kind::Join(Box::new(tuple)), range }
    }

    /// Like `if_end`, for a `for`.
    fn for_end(&mut self, start: Range, ended: Ended) -> Range {
        let (summary, detail, end) = match ended {
            Ended::EndFor(range) => return range,
            Ended::End(range) => return self.unfinished("for", start, range),
            Ended::Else(range) => (
                "Unexpected else directive",
                "An else clause is not expected for a for directive.".to_owned(),
                range,
            ),
            Ended::EndIf(range) => {
                let place = self.parser.subject(start);
                let detail =
                    format!("Expecting an endfor directive corresponding to the for directive at {place}.");
                ("Unexpected endif directive", detail, range)
            }
        };
        self.parser.report(summary, &detail, end);
        end
    }
}

/// The text of a string literal.
pub(crate) fn as_text(expression: &Expression) -> Option<&str> {
    match &expression.kind {
        Kind::Literal(Value::String(text)) => Some(text),
        _ => expression.plain_text(),
    }
}
