//! Parses the traversals after a term: attributes, indexes and splats.

use crate::position::Range;
use crate::value::Value;

use super::cursor::{Parsed, Parser, TooDeep};
use super::token::Kind as Token;
use super::tree::{Expression, Kind, Step, StepKind};

const NAME: &str = "Invalid attribute name";
const NAME_DETAIL: &str = "An attribute name is required after a dot.";
const LEGACY: &str = "Invalid legacy index syntax";
const CHAINED: &str = "When using the legacy index syntax, chaining two indexes together is not permitted.";

/// Appends a step to an expression.
fn follow(from: Expression, step: Step) -> Expression {
    let range = from.range.to(step.range);
    let kind = match from.kind {
        Kind::Root { name, name_range, mut steps } => {
            steps.push(step);
            Kind::Root { name, name_range, steps }
        }
        Kind::Relative { source, mut steps } => {
            steps.push(step);
            Kind::Relative { source, steps }
        }
        kind => {
            let source = Box::new(Expression { kind, range: from.range });
            Kind::Relative { source, steps: vec![step] }
        }
    };
    Expression { kind, range }
}

/// Suggests the correct syntax for `1.2`, two indexes that scan as one number.
fn chained_indexes(text: &str) -> Option<String> {
    text.split_once('.').map(|(first, second)| format!("[{first}][{second}]"))
}

impl Parser {
    pub(crate) fn steps(&mut self, term: Expression) -> Parsed {
        let mut whole = term;
        loop {
            whole = match self.peek().kind {
                Token::Dot => {
                    let dot = self.read();
                    if self.peek().kind == Token::Star {
                        let (splat, nested) = self.attribute_splat(whole, dot.range)?;
                        if nested {
                            return Ok(splat);
                        }
                        splat
                    } else {
                        self.dot(whole, dot.range)
                    }
                }
                Token::OpenBracket => self.bracket(whole)?,
                _ => return Ok(whole),
            };
        }
    }

    fn dot(&mut self, from: Expression, dot: Range) -> Expression {
        let next = self.peek();
        match next.kind {
            Token::Ident => {
                self.read();
                let kind = StepKind::Attribute(self.text(next.range).to_owned());
                follow(from, Step { kind, range: dot.to(next.range) })
            }
            Token::Number => {
                self.read();
                if let Some(proper) = chained_indexes(self.text(next.range)) {
                    let detail = format!("{CHAINED} Use the proper index syntax instead, like {proper}.");
                    self.report(LEGACY, &detail, next.range);
                    return from;
                }
                let kind = StepKind::Index(self.number(next.range));
                follow(from, Step { kind, range: dot.to(next.range) })
            }
            _ => {
                // Reported even during recovery, because a dot at the end of a line is an independent error.
                self.report(NAME, NAME_DETAIL, next.range);
                self.recovery = true;
                from
            }
        }
    }

    /// Parses `.*`, which only attributes may follow. Errors point at the star. Also returns whether a nested splat was
    /// found, which stops parsing.
    fn attribute_splat(&mut self, from: Expression, dot: Range) -> Result<(Expression, bool), TooDeep> {
        let star = self.read().range;
        let marker = dot.to(star);
        let mut each = Expression { kind: Kind::Anonymous, range: marker };
        let mut nested = false;
        while self.peek().kind == Token::Dot {
            let dot = self.read();
            let next = self.peek();
            match next.kind {
                Token::Ident => {
                    self.read();
                    let kind = StepKind::Attribute(self.text(next.range).to_owned());
                    each = follow(each, Step { kind, range: dot.range.to(next.range) });
                }
                Token::Number => {
                    self.read();
                    if let Some(proper) = chained_indexes(self.text(next.range)) {
                        let detail = format!(
                            "{CHAINED} Use the proper index syntax with a full splat expression [*] instead, like {proper}."
                        );
                        self.report(LEGACY, &detail, star);
                        continue;
                    }
                    let kind = StepKind::Index(self.number(next.range));
                    each = follow(each, Step { kind, range: dot.range.to(next.range) });
                }
                Token::Star => {
                    self.read();
                    nested = !self.recovery;
                    self.report_first("Nested splat expression not allowed", "A splat expression (*) cannot be used inside another attribute-only splat expression.", next.range);
                    self.recovery = true;
                    break;
                }
                _ => {
                    self.report_first(NAME, NAME_DETAIL, star);
                    self.recovery = true;
                    break;
                }
            }
        }
        let range = from.range.to(each.range);
        self.chain()?;
        let kind = Kind::Splat { source: Box::new(from), each: Box::new(each), marker };
        Ok((Expression { kind, range }, nested))
    }

    fn bracket(&mut self, from: Expression) -> Parsed {
        let open = self.read().range;
        if self.peek().kind == Token::Star {
            return self.full_splat(from, open);
        }
        self.push_newlines(false);
        let index = self.index(from, open);
        self.pop_newlines();
        index
    }

    fn index(&mut self, from: Expression, open: Range) -> Parsed {
        let before = self.reported;
        let key = self.expression()?;
        let close = if self.needs_recovery(before) {
            self.recover(Token::CloseBracket).range
        } else {
            self.close_bracket(
                "Missing close bracket on index",
                "The index operator must end with a closing bracket (\"]\").",
            )
        };
        let bracket = open.to(close);
        let literal = match &key.kind {
            Kind::Literal(value) => Some(value.clone()),
            _ => key.plain_text().map(Value::text),
        };
        if let Some(value) = literal {
            return Ok(follow(from, Step { kind: StepKind::Index(value), range: bracket }));
        }
        let range = from.range.to(bracket);
        self.chain()?;
        let kind = Kind::Index { source: Box::new(from), key: Box::new(key), open, bracket };
        Ok(Expression { kind, range })
    }

    /// Consumes the expected closing bracket. If it is missing, recovers and reports the error where the bracket is
    /// found.
    fn close_bracket(&mut self, summary: &str, detail: &str) -> Range {
        let close = self.read();
        if close.kind == Token::CloseBracket || self.recovery {
            return close.range;
        }
        let found = self.recover(Token::CloseBracket).range;
        self.report(summary, detail, found);
        found
    }

    fn full_splat(&mut self, from: Expression, open: Range) -> Parsed {
        self.read();
        let close = self.close_bracket(
            "Missing close bracket on splat index",
            "The star for a full splat operator must be immediately followed by a closing bracket (\"]\").",
        );
        let marker = open.to(close);
        self.chain()?;
        self.deeper()?;
        let each = self.steps(Expression { kind: Kind::Anonymous, range: marker });
        self.shallower();
        let each = Box::new(each?);
        let range = from.range.to(each.range);
        Ok(Expression { kind: Kind::Splat { source: Box::new(from), each, marker }, range })
    }
}
