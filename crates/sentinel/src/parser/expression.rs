//! Parses operators, by precedence.

use super::Parser;
use crate::error::Result;
use crate::lexer::Kind;
use crate::operator::{Arithmetic, Comparison};
use crate::syntax::{Binary, Expression, NodeId, Unary};
use crate::value::Value;

impl Parser<'_> {
    pub(super) fn expression(&mut self) -> Result<NodeId> {
        self.nested(Self::operators)
    }

    /// Keeps the operators that wait for their right side in a list, so that precedence adds nothing to the recursion.
    fn operators(&mut self) -> Result<NodeId> {
        let mut waiting: Vec<(u32, NodeId, Binary)> = Vec::new();
        loop {
            let mut start = self.start();
            let mut right = self.unary()?;
            let next = self.binary_operator();
            let floor = next.map_or(0, |(operator, _)| precedence(operator));
            while let Some((from, left, operator)) = waiting.pop_if(|last| precedence(last.2) >= floor) {
                (start, right) = (from, self.node(from, Expression::Binary(operator, left, right)));
            }
            let Some((operator, tokens)) = next else { return Ok(right) };
            self.next += tokens;
            waiting.push((start, right, operator));
        }
    }

    /// The operator that comes next, and the number of its tokens.
    fn binary_operator(&self) -> Option<(Binary, usize)> {
        let Kind::Mark(mark) = *self.peek() else { return None };
        let operator = match (mark, self.spelling(1)) {
            ("is", "not") => return Some((Binary::Compare(Comparison::Equal, false), 2)),
            ("not", word @ ("in" | "contains" | "matches")) => {
                return Some((Binary::Compare(Comparison::written(word)?, false), 2));
            }
            // This begins the last clause of a `case`.
            ("else", ":") => return None,
            ("else", _) => Binary::Else,
            ("and", _) => Binary::And,
            ("or", _) => Binary::Or,
            ("xor", _) => Binary::Xor,
            ("!=", _) => Binary::Compare(Comparison::Equal, false),
            _ => match Comparison::written(mark) {
                Some(comparison) => Binary::Compare(comparison, true),
                None => Binary::Arithmetic(Arithmetic::written(mark)?),
            },
        };
        Some((operator, 1))
    }

    fn unary(&mut self) -> Result<NodeId> {
        let start = self.start();
        let operator = match self.peek() {
            Kind::Mark("+") => Unary::Plus,
            Kind::Mark("-") => Unary::Minus,
            Kind::Mark("!" | "not") => Unary::Not,
            _ => return self.primary(),
        };
        self.next += 1;
        if matches!(operator, Unary::Minus) && *self.peek() == Kind::Int(i64::MIN.unsigned_abs()) {
            self.next += 1;
            return Ok(self.node(start, Expression::Constant(Value::Int(i64::MIN))));
        }
        let operand = self.nested(Self::unary)?;
        Ok(self.node(start, Expression::Unary(operator, operand)))
    }

    fn primary(&mut self) -> Result<NodeId> {
        let start = self.start();
        let mut operand = self.operand()?;
        while let Some(expression) = self.suffix(operand)? {
            operand = self.node(start, expression);
        }
        Ok(operand)
    }

    fn suffix(&mut self, operand: NodeId) -> Result<Option<Expression>> {
        if self.eat(".") {
            self.field(operand).map(Some)
        } else if self.eat("(") {
            Ok(Some(Expression::Call(operand, self.separated(")", Self::expression)?)))
        } else if self.eat("[") {
            self.index_or_slice(operand).map(Some)
        } else {
            Ok(self.test().map(|test| Expression::Unary(test, operand)))
        }
    }

    fn field(&mut self, operand: NodeId) -> Result<Expression> {
        if *self.peek() != Kind::Name {
            return Err(self.expected("the name of a field"));
        }
        let field = self.literal(self.spelling(0).as_bytes());
        self.next += 1;
        Ok(Expression::Select(operand, field))
    }

    fn index_or_slice(&mut self, operand: NodeId) -> Result<Expression> {
        let low = if self.is(":") { None } else { Some(self.expression()?) };
        let expression = match (low, self.eat(":")) {
            (Some(key), false) => Expression::Index(operand, key),
            _ if self.is("]") => Expression::Slice(operand, low, None),
            _ => Expression::Slice(operand, low, Some(self.expression()?)),
        };
        self.close("]")?;
        Ok(expression)
    }

    /// Takes `is empty`, `is defined` or one of their negations.
    fn test(&mut self) -> Option<Unary> {
        let holds = self.spelling(1) != "not";
        let last = if holds { 1 } else { 2 };
        let test = match self.spelling(last) {
            "empty" if self.is("is") => Unary::Empty(holds),
            "defined" if self.is("is") => Unary::Defined(holds),
            _ => return None,
        };
        self.next += last + 1;
        Some(test)
    }
}

fn precedence(operator: Binary) -> u8 {
    match operator {
        Binary::Or | Binary::Xor => 1,
        Binary::And => 2,
        Binary::Compare(..) => 3,
        Binary::Else => 4,
        Binary::Arithmetic(Arithmetic::Add | Arithmetic::Subtract) => 5,
        Binary::Arithmetic(_) => 6,
    }
}
