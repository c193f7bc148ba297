//! Calls functions, checking the number and types of their arguments.

use gotext::budget;

use super::{At, Ran, Run};
use crate::function::{self, Function, Kind};
use crate::syntax::{Word, WordKind};
use crate::value::Value;

impl<'t> Run<'t, '_> {
    /// Calls a function. Its errors are attributed to `place`.
    pub(super) fn function(
        &mut self,
        name: &str,
        place: At<'t>,
        dot: &Value,
        words: &'t [Word],
        piped: Option<Value>,
    ) -> Ran<Value> {
        let Some((function, reading)) = function::find(name) else {
            return self.fail(format!("{} is not a defined function", gotext::quote(name)));
        };
        let count = words.len() + usize::from(piped.is_some());
        if let Some(problem) = function.wrong_count(count) {
            return self.fail(problem);
        }
        if matches!(name, "and" | "or") {
            return self.decide(name == "or", dot, words, piped);
        }
        let mut given = self.arguments(count)?;
        for (at, word) in words.iter().enumerate() {
            given.push(self.argument(function, at, word, dot)?);
        }
        if let Some(value) = piped {
            let kind = function.kind(words.len());
            given.push(self.fitting(value, kind)?);
        }
        if self.context.denied.iter().any(|denied| denied == name) {
            self.at = place;
            return self.fail(format!("error calling {name}: function is disabled"));
        }
        if name == function::EXECUTE_TEMPLATE {
            self.at = place;
            return self.execute(&given);
        }
        function::call(reading, &given, || (function.run)(&given, self.context)).or_else(|problem| {
            self.at = place;
            self.fail(format!("error calling {name}: {problem}"))
        })
    }

    /// `executeTemplate name [data]`: the output of a defined template as a text.
    fn execute(&mut self, given: &[Value]) -> Ran<Value> {
        let failed = |problem: String| format!("error calling executeTemplate: {problem}");
        if given.len() > 2 {
            return self.fail(failed(format!("wrong number of args: want 1 or 2 got {}", given.len())));
        }
        let name = given[0].as_text().map(|name| name.chars().into_owned()).unwrap_or_default();
        self.step(2 + name.len() / 64)?;
        let definitions = self.definitions;
        let Some((name, nodes)) = definitions.get_key_value(name.as_str()) else {
            return self.fail(failed(format!("template {} not defined", gotext::quote(&name))));
        };
        let outer = std::mem::take(&mut self.out);
        self.enter(name, nodes, &given.get(1).cloned().unwrap_or(Value::Missing))?;
        Ok(Value::text(std::mem::replace(&mut self.out, outer).take()))
    }

    /// An empty list of arguments. A long one counts, because nested calls hold theirs together.
    pub(super) fn arguments(&self, count: usize) -> Ran<Vec<Value>> {
        if count > 64 {
            budget::bytes(count * size_of::<Value>()).or_else(|stop| self.fail(stop))?;
        }
        Ok(Vec::with_capacity(count))
    }

    /// Evaluates `and` or `or` with short-circuiting.
    fn decide(&mut self, until: bool, dot: &Value, words: &'t [Word], piped: Option<Value>) -> Ran<Value> {
        let mut last = Value::Missing;
        for word in words {
            last = self.value(word, dot)?;
            if last.truth() == until {
                return Ok(last);
            }
        }
        Ok(piped.unwrap_or(last))
    }

    fn argument(&mut self, function: &Function, at: usize, word: &'t Word, dot: &Value) -> Ran<Value> {
        let kind = function.kind(at);
        self.at = At::Word(word);
        if matches!(word.kind, WordKind::Nil) && matches!(kind, Kind::Text | Kind::Int | Kind::Bool) {
            return self.fail(format!("cannot assign nil to {}", kind.name()));
        }
        let value = self.value(word, dot)?;
        if let WordKind::Constant(..) = word.kind
            && !kind.takes(&value)
        {
            return self.fail(match kind {
                Kind::Text => format!("expected string; found {word}"),
                Kind::Int => format!("expected integer; found {word}"),
                Kind::Bool => format!("expected bool; found {word}"),
                _ => format!("can't handle {word} for arg of type {}", kind.name()),
            });
        }
        self.fitting(value, kind)
    }

    fn fitting(&self, value: Value, kind: Kind) -> Ran<Value> {
        if kind.takes(&value) {
            return Ok(if matches!(value, Value::Missing) { Value::Nil } else { value });
        }
        let expected = kind.name();
        if value.is_nothing() {
            return self.fail(format!("invalid value; expected {expected}"));
        }
        self.fail(format!("wrong type for value; expected {expected}; got {}", value.type_name()))
    }
}
