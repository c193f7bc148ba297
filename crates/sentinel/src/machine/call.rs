//! Makes and calls functions.

use super::Machine;
use super::scope::{Outer, ScopeId};
use super::statement::Flow;
use crate::builtin::wrong_type;
use crate::error::{Fault, Result, fail};
use crate::heap;
use crate::import::time;
use crate::syntax::{Expression, Function, NodeId};
use crate::value::Value;

/// A function of an import that calls back takes as much of the stack as this many expressions.
const CALLBACK_DEPTH: usize = 4;

impl<'a> Machine<'a> {
    pub(super) fn closure(&mut self, function: &'a Function) -> Result<Value> {
        heap::spend(2 * size_of::<(&Function, ScopeId)>())?;
        self.closures.push((function, self.scopes.capture()?));
        Ok(Value::Function(self.closures.len() - 1))
    }

    pub(super) fn call(&mut self, callee: NodeId, arguments: &[NodeId]) -> Result<Value> {
        let (function, receiver) = self.callee(callee)?;
        let mut given = self.values(arguments)?;
        match function {
            Value::Function(index) => self.invoke(index, &given),
            Value::Native(native) => {
                if let Some(receiver) = receiver {
                    given.insert(0, receiver);
                }
                native.call(self, &given)
            }
            Value::Undefined if receiver.is_some() => Ok(Value::Undefined),
            _ => Err(self.not_callable(callee, function)),
        }
    }

    /// Calls a function that an import has got as an argument. It may leave out the last of `given`.
    pub(crate) fn call_back(&mut self, function: Value, given: &[Value]) -> Result<Value> {
        (0..CALLBACK_DEPTH).try_for_each(|_| self.descend())?;
        let (mark, up_to) =
            (self.notes.mark(), |count: usize| &given[..count.clamp(given.len() - 1, given.len())]);
        let result = match function {
            Value::Function(index) => self.invoke(index, up_to(self.closures[index].0.parameters.len())),
            Value::Native(native) => native.call(self, up_to(*native.arguments.end())),
            _ => Err(wrong_type("a function", function)),
        };
        self.notes.drop_since(mark);
        self.depth -= CALLBACK_DEPTH;
        result
    }

    /// The function, and the time whose method it is. A method of an undefined value is undefined.
    fn callee(&mut self, id: NodeId) -> Result<(Value, Option<Value>)> {
        let Expression::Select(receiver, name) = self.program.nodes[id].expression else {
            return Ok((self.value(id)?, None));
        };
        let receiver = self.receiver(receiver)?;
        match time::method(self.heap, receiver, self.program.literal(name)) {
            Some(method) => Ok((Value::Native(method), Some(receiver))),
            None => Ok((self.field(receiver, name)?, Some(receiver).filter(|value| value.is_undefined()))),
        }
    }

    fn invoke(&mut self, index: usize, given: &[Value]) -> Result<Value> {
        let (function, scope) = self.closures[index];
        let outer = self.bind(function, scope, given)?;
        let flow = self.block(&function.body)?;
        self.scopes.leave(outer);
        match flow {
            Flow::Return(value) => Ok(value),
            _ => Err(Fault::new("the function ended without \"return\"")),
        }
    }

    fn bind(&mut self, function: &Function, scope: ScopeId, given: &[Value]) -> Result<Outer> {
        if given.len() != function.parameters.len() {
            fail!(
                "the function has {} parameters, and got {} arguments",
                function.parameters.len(),
                given.len()
            );
        }
        let outer = self.scopes.enter(scope);
        for (name, value) in function.parameters.iter().zip(given) {
            self.scopes.declare(*name, *value)?;
        }
        Ok(outer)
    }

    fn not_callable(&self, id: NodeId, value: Value) -> Fault {
        Fault::new(format_args!(
            "{} is not a function, but of type {}",
            self.program.written(id),
            value.kind()
        ))
    }
}
