//! Parses what operators work on: literals, names, functions, rules and quantifiers.

use super::{Parser, Within};
use crate::error::{Fault, Result};
use crate::lexer::Kind;
use crate::syntax::{Expression, Function, Loop, NodeId, Quantifier, Rule};
use crate::value::Value;

impl Parser<'_> {
    pub(super) fn operand(&mut self) -> Result<NodeId> {
        let start = self.start();
        let Kind::Mark(mark) = *self.peek() else {
            return self.name_or_literal().map(|expression| self.node(start, expression));
        };
        self.next += 1;
        let expression = match mark {
            "(" => return self.expression().and_then(|inner| self.close(")").map(|()| inner)),
            "[" => self.separated("]", Self::expression).map(Expression::List),
            "{" => self.separated("}", Self::entry).map(Expression::Map),
            "func" => self.function(),
            "rule" => self.rule(),
            "all" => self.quantifier(Quantifier::All),
            "any" => self.quantifier(Quantifier::Any),
            "filter" => self.quantifier(Quantifier::Filter),
            "map" => self.quantifier(Quantifier::Map),
            "true" | "false" => Ok(Expression::Constant(Value::Bool(mark == "true"))),
            "null" => Ok(Expression::Constant(Value::Null)),
            "undefined" => Ok(Expression::Constant(Value::Undefined)),
            _ => {
                self.next -= 1;
                Err(self.expected("an expression"))
            }
        };
        expression.map(|expression| self.node(start, expression))
    }

    fn name_or_literal(&mut self) -> Result<Expression> {
        let expression = match self.peek().clone() {
            Kind::Name => return self.name().map(Expression::Name),
            Kind::Int(magnitude) => {
                let too_large = |_| Fault::new("the integer does not fit into 64 bits").at(self.start());
                Expression::Constant(Value::Int(magnitude.try_into().map_err(too_large)?))
            }
            Kind::Float(number) => Expression::Constant(Value::Float(number)),
            Kind::Text(bytes) => Expression::Text(self.literal(&bytes)),
            _ => return Err(self.expected("an expression")),
        };
        self.next += 1;
        Ok(expression)
    }

    fn entry(&mut self) -> Result<(NodeId, NodeId)> {
        let key = self.expression()?;
        self.expect(":")?;
        Ok((key, self.expression()?))
    }

    /// The parameters and the body of a function.
    pub(super) fn function(&mut self) -> Result<Expression> {
        self.expect("(")?;
        let parameters = self.separated(")", Self::name)?;
        let body = self.block_within(Within { function: true, repetition: false })?;
        Ok(Expression::Function(Function { parameters, body }))
    }

    fn rule(&mut self) -> Result<Expression> {
        let when = if self.eat("when") { Some(self.expression()?) } else { None };
        Ok(Expression::Rule(Rule { when, body: self.braced()? }))
    }

    fn quantifier(&mut self, quantifier: Quantifier) -> Result<Expression> {
        Ok(Expression::Quantifier(quantifier, self.loop_head()?, self.braced()?))
    }

    pub(super) fn loop_head(&mut self) -> Result<Loop> {
        let collection = self.expression()?;
        self.expect("as")?;
        let first = self.name()?;
        let second = if self.eat(",") { Some(self.name()?) } else { None };
        Ok(Loop { collection, first, second })
    }

    fn braced(&mut self) -> Result<NodeId> {
        self.expect("{")?;
        let body = self.expression()?;
        self.eat(";");
        self.close("}")?;
        Ok(body)
    }
}
