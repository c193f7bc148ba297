//! Parses statements and blocks.

use super::{Parser, Within};
use crate::error::{Fault, Result, fail};
use crate::lexer::Kind;
use crate::operator::Arithmetic;
use crate::syntax::{Action, Expression, Statement};

impl Parser<'_> {
    /// The statements up to the end of the policy, the block or the clause.
    pub(super) fn statements(&mut self) -> Result<Vec<Statement>> {
        let mut statements = Vec::new();
        self.skip_statement_ends();
        while !self.is_at_end_of_block() {
            let start = self.start();
            let action = self.action().map_err(|fault| fault.at(start))?;
            statements.push(Statement { action, start });
            self.end_statement()?;
        }
        Ok(statements)
    }

    pub(super) fn end_statement(&mut self) -> Result<()> {
        match self.skip_statement_ends() || self.is_at_end_of_block() {
            true => Ok(()),
            false => Err(self.expected("the end of the statement")),
        }
    }

    /// Returns whether there was any.
    pub(super) fn skip_statement_ends(&mut self) -> bool {
        let before = self.next;
        while matches!(self.peek(), Kind::Newline | Kind::Mark(";")) {
            self.next += 1;
        }
        self.next > before
    }

    pub(super) fn block_within(&mut self, within: Within) -> Result<Vec<Statement>> {
        let outer = std::mem::replace(&mut self.within, within);
        let block = self.block();
        self.within = outer;
        block
    }

    fn is_at_end_of_block(&self) -> bool {
        matches!(self.peek(), Kind::End | Kind::Mark("}" | "when" | "else"))
    }

    fn block(&mut self) -> Result<Vec<Statement>> {
        self.expect("{")?;
        let statements = self.nested(Self::statements)?;
        self.expect("}")?;
        Ok(statements)
    }

    fn action(&mut self) -> Result<Action> {
        let Kind::Mark(word) = *self.peek() else { return self.assignment_or_expression() };
        self.next += 1;
        match word {
            "if" => self.branches(),
            "case" => self.case(),
            "for" => self.repetition(),
            "func" if *self.peek() == Kind::Name => self.named_function(),
            "break" if self.within.repetition => Ok(Action::Break),
            "continue" if self.within.repetition => Ok(Action::Continue),
            "return" if self.within.function => self.expression().map(Action::Return),
            "break" | "continue" => fail!("\"{word}\" is outside of a loop"),
            "return" => fail!("\"return\" is outside of a function"),
            "import" | "param" => fail!("imports and then parameters must come before all statements"),
            _ => {
                self.next -= 1;
                self.assignment_or_expression()
            }
        }
    }

    fn branches(&mut self) -> Result<Action> {
        let mut branches = Vec::new();
        loop {
            branches.push((self.expression()?, self.block()?));
            if self.spelling(1) == ":" || !self.eat("else") {
                return Ok(Action::If(branches, Vec::new()));
            }
            if !self.eat("if") {
                return Ok(Action::If(branches, self.block()?));
            }
        }
    }

    fn case(&mut self) -> Result<Action> {
        let subject = if self.is("{") { None } else { Some(self.expression()?) };
        self.expect("{")?;
        let (mut clauses, mut otherwise) = (Vec::new(), None);
        while !self.eat("}") {
            let mut values = Vec::new();
            if self.eat("when") {
                while values.is_empty() || self.eat(",") {
                    values.push(self.expression()?);
                }
            } else if otherwise.is_some() || !self.eat("else") {
                return Err(self.expected("\"when\", one \"else\" or \"}\""));
            }
            self.expect(":")?;
            let body = self.nested(Self::statements)?;
            if values.is_empty() { otherwise = Some(body) } else { clauses.push((values, body)) }
        }
        Ok(Action::Case(subject, clauses, otherwise.unwrap_or_default()))
    }

    fn repetition(&mut self) -> Result<Action> {
        Ok(Action::For(self.loop_head()?, self.block_within(Within { repetition: true, ..self.within })?))
    }

    fn named_function(&mut self) -> Result<Action> {
        if self.nesting > 0 {
            fail!("a named function must be at the top level of the policy");
        }
        let start = self.start();
        let name = self.name()?;
        self.program.names[name].is_fixed = true;
        let function = self.function()?;
        Ok(Action::Define(name, self.node(start, function)))
    }

    fn assignment_or_expression(&mut self) -> Result<Action> {
        let start = self.start();
        let target = self.expression()?;
        let operator = match self.peek() {
            Kind::Mark("=") => None,
            Kind::Mark(mark @ ("+=" | "-=" | "*=" | "/=" | "%=")) => Arithmetic::written(&mark[..1]),
            _ => return Ok(Action::Evaluate(target)),
        };
        self.next += 1;
        let value = self.expression()?;
        match self.program.nodes[target].expression {
            Expression::Name(name) => {
                if &*self.program.names[name].text == "main" && self.within == Within::default() {
                    self.main_start.get_or_insert(start);
                }
                Ok(Action::Assign(name, operator, value))
            }
            Expression::Index(collection, key) => Ok(Action::AssignItem { collection, key, operator, value }),
            _ => Err(Fault::new("only a name or an index such as a[\"b\"] can be assigned")),
        }
    }
}
