//! Tuples, objects and `for`.

use crate::position::Range;

use super::cursor::{Parsed, Parser, TooDeep};
use super::token::{Kind as Token, Token as Read};
use super::tree::{Expression, For, Key, Kind};

const FOR: &str = "Invalid 'for' expression";

impl Parser {
    pub(crate) fn tuple(&mut self) -> Parsed {
        let open = self.read();
        self.push_newlines(false);
        let parsed = if self.at_keyword("for") { self.for_expression(open) } else { self.items(open.range) };
        self.pop_newlines();
        parsed
    }

    fn items(&mut self, open: Range) -> Parsed {
        let before = self.reported;
        let mut items = Vec::new();
        loop {
            let next = self.peek();
            if next.kind == Token::CloseBracket {
                self.read();
                return Ok(Expression { kind: Kind::Tuple { open, items }, range: open.to(next.range) });
            }
            items.push(self.expression()?);
            if self.needs_recovery(before) {
                break;
            }
            let next = self.peek();
            match next.kind {
                Token::CloseBracket => {}
                Token::Comma => {
                    self.read();
                }
                Token::End => {
                    self.report_first("Unterminated tuple constructor expression", "There is no corresponding closing bracket before the end of the file. This may be caused by incorrect bracket nesting elsewhere in this file.", open);
                    break;
                }
                _ => {
                    self.report_first(
                        "Missing item separator",
                        "Expected a comma to mark the beginning of the next item.",
                        next.range,
                    );
                    break;
                }
            }
        }
        let close = self.recover(Token::CloseBracket);
        Ok(Expression { kind: Kind::Tuple { open, items }, range: open.to(close.range) })
    }

    pub(crate) fn object(&mut self) -> Parsed {
        let open = self.read();
        self.push_newlines(false);
        let is_for = self.at_keyword("for");
        if is_for {
            let parsed = self.for_expression(open);
            self.pop_newlines();
            return parsed;
        }
        self.pop_newlines();
        self.push_newlines(true);
        let parsed = self.object_items(open.range);
        self.pop_newlines();
        parsed
    }

    fn object_items(&mut self, open: Range) -> Parsed {
        let mut items = Vec::new();
        loop {
            let next = self.peek();
            match next.kind {
                Token::Newline => {
                    self.read();
                    continue;
                }
                Token::CloseBrace => {
                    self.read();
                    return Ok(Expression { kind: Kind::Object { open, items }, range: open.to(next.range) });
                }
                _ => {}
            }
            let Some(item) = self.object_item(open)? else { break };
            items.push(item);
            let next = self.peek();
            match next.kind {
                Token::CloseBrace => {}
                Token::Comma | Token::Newline => {
                    self.read();
                }
                Token::End => {
                    self.unterminated_object(open);
                    break;
                }
                _ => {
                    self.report_first(
                        "Missing attribute separator",
                        "Expected a newline or comma to mark the beginning of the next attribute.",
                        next.range,
                    );
                    break;
                }
            }
        }
        let close = self.recover(Token::CloseBrace);
        Ok(Expression { kind: Kind::Object { open, items }, range: open.to(close.range) })
    }

    fn unterminated_object(&mut self, open: Range) {
        self.report_first("Unterminated object constructor expression", "There is no corresponding closing brace before the end of the file. This may be caused by incorrect brace nesting elsewhere in this file.", open);
    }

    /// Parses a key and its value. `None` if the rest of the object cannot be parsed.
    fn object_item(&mut self, open: Range) -> Result<Option<(Key, Expression)>, TooDeep> {
        let before = self.reported;
        let forced = self.peek().kind == Token::OpenParen;
        let expression = self.expression()?;
        if self.needs_recovery(before) {
            return Ok(None);
        }
        let next = self.peek();
        if !matches!(next.kind, Token::Assign | Token::Colon) {
            self.bad_key(open, next);
            return Ok(None);
        }
        self.read();
        let value = self.expression()?;
        Ok((!self.needs_recovery(before)).then_some((Key { expression, forced }, value)))
    }

    fn bad_key(&mut self, open: Range, next: Read) {
        const SEPARATOR: &str =
            "Expected an equals sign (\"=\") to mark the beginning of the attribute value.";
        match next.kind {
            Token::Newline | Token::Comma => self.report_first(
                "Missing attribute value",
                "Expected an attribute value, introduced by an equals sign (\"=\").",
                next.range,
            ),
            Token::End => self.unterminated_object(open),
            Token::Ident => {
                let detail = format!(
                    "{SEPARATOR} If you intended to given an attribute name containing periods or spaces, write the name in quotes to create a string literal."
                );
                self.report_first("Missing key/value separator", &detail, next.range);
            }
            _ => self.report_first("Missing key/value separator", SEPARATOR, next.range),
        }
    }

    fn for_expression(&mut self, open: Read) -> Parsed {
        self.read();
        let closer = open.kind.closer().unwrap_or(Token::CloseBracket);
        match self.for_inner(open.range, closer)? {
            Some(expression) => Ok(expression),
            None => {
                let close = self.recover(closer);
                Ok(Self::nothing(open.range.to(close.range)))
            }
        }
    }

    fn loop_name(&mut self, detail: &str) -> Option<String> {
        let next = self.peek();
        if next.kind != Token::Ident {
            self.report_first(FOR, detail, next.range);
            return None;
        }
        self.read();
        Some(self.text(next.range).to_owned())
    }

    /// Parses the optional key name and the value name, and consumes `in`.
    fn loop_names(&mut self) -> Option<(Option<String>, String)> {
        let mut value_name = self.loop_name("For expression requires variable name after 'for'.")?;
        let mut key_name = None;
        if self.peek().kind == Token::Comma {
            self.read();
            key_name = Some(value_name);
            value_name = self.loop_name("For expression requires value variable name after comma.")?;
        }
        if !self.at_keyword("in") {
            let range = self.peek().range;
            self.report_first(
                FOR,
                "For expression requires the 'in' keyword after its name declarations.",
                range,
            );
            return None;
        }
        self.read();
        Some((key_name, value_name))
    }

    /// Parses everything after `for`. `None` if the rest up to the closing bracket cannot be parsed.
    fn for_inner(&mut self, open: Range, closer: Token) -> Result<Option<Expression>, TooDeep> {
        let before = self.reported;
        let Some((key_name, value_name)) = self.loop_names() else { return Ok(None) };
        let collection = self.expression()?;
        if self.needs_recovery(before) {
            return Ok(None);
        }
        let colon = self.peek();
        if colon.kind != Token::Colon {
            self.report_first(
                FOR,
                "For expression requires a colon after the collection expression.",
                colon.range,
            );
            return Ok(None);
        }
        self.read();
        let mut value = self.expression()?;
        let mut key = None;
        if self.peek().kind == Token::Arrow {
            self.read();
            key = Some(value);
            value = self.expression()?;
        }
        if self.needs_recovery(before) {
            return Ok(None);
        }
        let ellipsis = self.peek();
        let group = ellipsis.kind == Token::Ellipsis;
        if group {
            self.read();
        }
        let mut condition = None;
        if self.at_keyword("if") {
            self.read();
            condition = Some(self.expression()?);
            if self.needs_recovery(before) {
                return Ok(None);
            }
        }
        let close = self.for_end(closer);
        self.check_for(closer == Token::CloseBrace, key.as_ref(), &value, group.then_some(ellipsis.range));
        let parts = For { open, key_name, value_name, collection, key, value, condition, group };
        Ok(Some(Expression { kind: Kind::For(Box::new(parts)), range: open.to(close) }))
    }

    fn for_end(&mut self, closer: Token) -> Range {
        let close = self.peek();
        if close.kind == closer {
            return self.read().range;
        }
        self.report_first(FOR, "Extra characters after the end of the 'for' expression.", close.range);
        self.recover(closer).range
    }

    fn check_for(
        &mut self,
        object: bool,
        key: Option<&Expression>,
        value: &Expression,
        group: Option<Range>,
    ) {
        match (object, key) {
            (true, None) => {
                self.report(FOR, "Key expression is required when building an object.", value.range);
            }
            (false, Some(key)) => {
                let range = key.range;
                self.report(FOR, "Key expression is not valid when building a tuple.", range);
            }
            _ => {}
        }
        if let (false, Some(range)) = (object, group) {
            self.report(FOR, "Grouping ellipsis (...) cannot be used when building a tuple.", range);
        }
    }
}
