//! Evaluates expressions. The functions are small, because an unoptimized build gives each of their temporary values
//! a place on the stack at every level of the recursion.

use super::{Machine, Purpose};
use crate::error::Result;
use crate::heap;
use crate::operator;
use crate::syntax::{Binary, Expression, NodeId, Unary};
use crate::value::{Text, Value};

impl<'a> Machine<'a> {
    pub(super) fn value(&mut self, id: NodeId) -> Result<Value> {
        let node = &self.program.nodes[id];
        if let Err(fault) = self.descend() {
            return Err(fault.at(node.start));
        }
        let mark = self.notes.mark();
        let result = self.compute(&node.expression);
        self.depth -= 1;
        match result {
            Ok(value) if self.notes.are_wanted => self.notes.add_result(id, &node.expression, mark, value),
            Ok(_) => {}
            Err(fault) => return Err(fault.at(node.start)),
        }
        result
    }

    pub(super) fn values(&mut self, ids: &[NodeId]) -> Result<Vec<Value>> {
        let mut values = Vec::with_capacity(ids.len());
        for id in ids {
            values.push(self.value(*id)?);
        }
        Ok(values)
    }

    /// The value before a dot, which alone may be an import.
    pub(super) fn receiver(&mut self, id: NodeId) -> Result<Value> {
        if let Expression::Name(name) = self.program.nodes[id].expression
            && self.program.names[name].is_fixed
            && let Ok(import @ Value::Import(_)) = self.lookup(name)
        {
            return Ok(import);
        }
        self.value(id)
    }

    pub(super) fn field(&mut self, receiver: Value, name: Text) -> Result<Value> {
        let program = self.program;
        match receiver {
            Value::Import(import) => import.member(self, program.literal(name)),
            Value::Map(map) => Ok(self.heap.get(map, self.literal(name))?.unwrap_or(Value::Undefined)),
            _ => operator::index(self.heap, receiver, self.literal(name)),
        }
    }

    fn compute(&mut self, expression: &'a Expression) -> Result<Value> {
        match expression {
            Expression::Constant(value) => Ok(*value),
            Expression::Text(text) => Ok(self.literal(*text)),
            Expression::Name(name) => self.read(*name),
            Expression::List(items) => self.list(items),
            Expression::Map(entries) => self.map(entries),
            Expression::Function(function) => self.closure(function),
            // A rule that is not assigned to a name is read at once.
            Expression::Rule(rule) => self.rule(rule),
            Expression::Select(receiver, name) => self.select(*receiver, *name),
            Expression::Index(collection, key) => self.index(*collection, *key),
            Expression::Slice(whole, low, high) => self.slice(*whole, low, high),
            Expression::Call(callee, arguments) => self.call(*callee, arguments),
            Expression::Unary(operator, operand) => self.unary(*operator, *operand),
            Expression::Binary(operator, left, right) => self.binary(*operator, *left, *right),
            Expression::Quantifier(quantifier, head, body) => self.quantify(*quantifier, head, *body),
        }
    }

    fn list(&mut self, items: &[NodeId]) -> Result<Value> {
        let items = self.values(items)?;
        self.heap.new_list(items)
    }

    fn map(&mut self, written: &[(NodeId, NodeId)]) -> Result<Value> {
        let mut entries = Vec::with_capacity(written.len());
        for (key, value) in written {
            entries.push((self.key(*key)?, self.value(*value)?));
        }
        self.heap.new_map(entries)
    }

    fn key(&mut self, id: NodeId) -> Result<Value> {
        let key = heap::as_key(self.value(id)?)?;
        // Sorting compares each key several times.
        gotext::budget::steps(self.heap.length(key).unwrap_or(0) / 64)?;
        Ok(key)
    }

    fn select(&mut self, receiver: NodeId, name: Text) -> Result<Value> {
        let receiver = self.receiver(receiver)?;
        self.field(receiver, name)
    }

    fn index(&mut self, collection: NodeId, key: NodeId) -> Result<Value> {
        let (collection, key) = (self.value(collection)?, self.value(key)?);
        operator::index(self.heap, collection, key)
    }

    fn slice(&mut self, whole: NodeId, low: &Option<NodeId>, high: &Option<NodeId>) -> Result<Value> {
        let (whole, low, high) = (self.value(whole)?, self.optional(low)?, self.optional(high)?);
        operator::slice(self.heap, whole, low, high)
    }

    fn optional(&mut self, id: &Option<NodeId>) -> Result<Option<Value>> {
        let Some(id) = id else { return Ok(None) };
        self.value(*id).map(Some)
    }

    fn unary(&mut self, operator: Unary, operand: NodeId) -> Result<Value> {
        let operand = self.value(operand)?;
        operator::unary(self.heap, operator, operand)
    }

    fn binary(&mut self, operator: Binary, left: NodeId, right: NodeId) -> Result<Value> {
        let before = self.notes.mark();
        let left = self.value(left)?;
        if let Some(result) = short_circuit(operator, left) {
            return Ok(result);
        }
        let between = self.notes.mark();
        let right = self.value(right)?;
        if matches!((operator, right), (Binary::Or, Value::Bool(true)))
            || matches!(operator, Binary::And) && right.truth() != Some(true)
        {
            self.notes.drop_between(before, between);
        }
        self.combine(operator, left, right)
    }

    /// The result of an operator whose left side has not decided it.
    fn combine(&mut self, operator: Binary, left: Value, right: Value) -> Result<Value> {
        Ok(Value::of_truth(match operator {
            Binary::Else => return Ok(right),
            Binary::Arithmetic(operator) => return operator.apply(self.heap, left, right),
            Binary::And => right.truth(),
            Binary::Or => right.truth().filter(|truth| *truth || left.truth().is_some()),
            Binary::Xor => left.truth().zip(right.truth()).map(|(left, right)| left != right),
            Binary::Compare(comparison, wanted) => {
                // Compiling would add memory to the policy that no caller has counted.
                let may_compile = self.purpose != Purpose::Precheck;
                comparison
                    .holds(self.heap, self.patterns, may_compile, left, right)?
                    .map(|holds| holds == wanted)
            }
        }))
    }
}

/// The result, if the left side decides it.
fn short_circuit(operator: Binary, left: Value) -> Option<Value> {
    match (operator, left.truth()) {
        (Binary::And, Some(false)) | (Binary::Or, Some(true)) => Some(left),
        (Binary::And, None) => Some(Value::Undefined),
        (Binary::Else, _) if !left.is_undefined() => Some(left),
        _ => None,
    }
}
