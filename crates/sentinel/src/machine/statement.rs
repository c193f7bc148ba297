//! Executes statements.

use super::Machine;
use crate::error::Result;
use crate::operator::{self, Arithmetic};
use crate::syntax::{Action, Expression, NameId, NodeId, Statement};
use crate::value::Value;

/// Where the execution goes on after a statement.
#[derive(Clone, Copy)]
pub(super) enum Flow {
    Next,
    Break,
    Continue,
    Return(Value),
}

impl<'a> Machine<'a> {
    /// Only the statements that lead to a `return` keep their notes.
    pub(super) fn block(&mut self, statements: &'a [Statement]) -> Result<Flow> {
        for statement in statements {
            let mark = self.notes.mark();
            match self.descend().and_then(|()| self.execute(statement)) {
                Ok(flow) => {
                    self.depth -= 1;
                    let Flow::Next = flow else { return Ok(flow) };
                }
                Err(fault) => return Err(fault.at(statement.start)),
            }
            self.notes.drop_since(mark);
        }
        Ok(Flow::Next)
    }

    fn execute(&mut self, statement: &'a Statement) -> Result<Flow> {
        let done = match &statement.action {
            Action::If(branches, otherwise) => return self.branch(branches, otherwise),
            Action::Case(subject, clauses, otherwise) => return self.case(subject, clauses, otherwise),
            Action::For(head, body) => return self.repeat(head, body),
            Action::Break => return Ok(Flow::Break),
            Action::Continue => return Ok(Flow::Continue),
            Action::Return(value) => return self.value(*value).map(Flow::Return),
            Action::Evaluate(expression) => self.value(*expression).map(drop),
            Action::Import(name, import) => self.scopes.declare(*name, Value::Import(*import)),
            Action::Parameter(name, default) => self.define(*name, *default),
            Action::Define(name, function) => self.define(*name, Some(*function)),
            Action::Assign(name, operator, value) => self.assign(*name, *operator, *value, statement.start),
            Action::AssignItem { collection, key, operator, value } => {
                self.assign_item(*collection, *key, *operator, *value)
            }
        };
        done.map(|()| Flow::Next)
    }

    fn branch(
        &mut self,
        branches: &'a [(NodeId, Vec<Statement>)],
        otherwise: &'a [Statement],
    ) -> Result<Flow> {
        let before = self.notes.mark();
        for (condition, body) in branches {
            let mark = self.notes.mark();
            if let Value::Bool(true) = self.value(*condition)? {
                self.notes.drop_between(before, mark);
                return self.block(body);
            }
        }
        self.block(otherwise)
    }

    fn case(
        &mut self,
        subject: &Option<NodeId>,
        clauses: &'a [(Vec<NodeId>, Vec<Statement>)],
        otherwise: &'a [Statement],
    ) -> Result<Flow> {
        let subject = match subject {
            Some(subject) => self.value(*subject)?,
            None => Value::Bool(true),
        };
        for (values, body) in clauses {
            if self.is_among(subject, values)? {
                return self.block(body);
            }
        }
        self.block(otherwise)
    }

    fn is_among(&mut self, subject: Value, values: &[NodeId]) -> Result<bool> {
        for value in values {
            let value = self.value(*value)?;
            if operator::equal(self.heap, subject, value, 0)? == Some(true) {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// Declares a parameter or a named function, whose name must be new.
    fn define(&mut self, name: NameId, value: Option<NodeId>) -> Result<()> {
        if self.lookup(name).is_ok() {
            return Err(self.about(name, "is already defined"));
        }
        let Some(value) = value else {
            return Err(self.about(name, "is a parameter without a default, and nothing supplies parameters"));
        };
        let value = self.value(value)?;
        self.scopes.declare(name, value)
    }

    fn assign(
        &mut self,
        name: NameId,
        operator: Option<Arithmetic>,
        value: NodeId,
        start: u32,
    ) -> Result<()> {
        let value = match operator {
            Some(operator) => self.updated(name, operator, value),
            None => self.unread(name, value, start),
        }?;
        self.store(name, value)
    }

    fn updated(&mut self, name: NameId, operator: Arithmetic, operand: NodeId) -> Result<Value> {
        let (old, operand) = (self.read(name)?, self.value(operand)?);
        operator.apply(self.heap, old, operand)
    }

    /// The value to assign to `name`. A rule stays unevaluated.
    fn unread(&mut self, name: NameId, id: NodeId, start: u32) -> Result<Value> {
        match &self.program.nodes[id].expression {
            Expression::Rule(rule) => self.new_rule(rule, name, start),
            Expression::Name(other) if matches!(self.lookup(*other), Ok(Value::Rule(_))) => {
                self.lookup(*other)
            }
            _ => self.value(id),
        }
    }

    fn store(&mut self, name: NameId, value: Value) -> Result<()> {
        if self.program.names[name].is_fixed && self.scopes.is_global(name)? {
            return Err(self.about(name, "is an import or a named function, and cannot be assigned"));
        }
        self.scopes.assign(name, value)
    }

    fn assign_item(
        &mut self,
        collection: NodeId,
        key: NodeId,
        operator: Option<Arithmetic>,
        value: NodeId,
    ) -> Result<()> {
        let given = self.values(&[value, collection, key])?;
        self.store_item(given[1], given[2], operator, given[0])
    }

    fn store_item(
        &mut self,
        collection: Value,
        key: Value,
        operator: Option<Arithmetic>,
        mut value: Value,
    ) -> Result<()> {
        if let Some(operator) = operator {
            let old = operator::index(self.heap, collection, key)?;
            value = operator.apply(self.heap, old, value)?;
        }
        operator::assign(self.heap, collection, key, value)
    }
}
