//! Turns the end of an evaluation into its verdict, while the heap still has its values.

use super::notes::Note;
use super::{Machine, Progress};
use crate::error::{Position, Result};
use crate::failure::{Cause, DecidingRule, Failure, Reason};
use crate::show;
use crate::value::Value;

/// The most rules that a failure names.
const RULES_MAX: usize = 16;

impl Machine<'_> {
    pub(crate) fn verdict(mut self, main: Result<Value>) -> Result<(), Failure> {
        let cause = match main {
            Ok(main) if self.passes(main) => return Ok(()),
            Ok(main) => Cause::Rules(self.deciding_rules(main)),
            Err(fault) => {
                let (at, message) = fault.located(&self.program.source);
                Cause::Error(at, message)
            }
        };
        Err(Failure { printed: std::mem::take(&mut self.printed), cause })
    }

    /// A `main` that is not a boolean counts or lists violations, so it passes if it is zero or empty.
    pub(crate) fn passes(&self, main: Value) -> bool {
        main.truth() == Some(true) || main.number() == Some(0.0) || self.heap.length(main) == Some(0)
    }

    fn deciding_rules(&self, main: Value) -> Vec<DecidingRule> {
        let mut indexes = Vec::new();
        let mut rules = Vec::new();
        let held = self.lookup(self.program.main);
        if let Ok(Value::Rule(index)) = held {
            indexes.push(index);
        }
        if indexes.first().is_none_or(|index| self.rules[*index].name != self.program.main) {
            rules.push(self.deciding_rule("main", self.program.main_start, main, &[]));
        }
        let mut next = 0;
        while let Some(rule) = indexes.get(next).filter(|_| next < RULES_MAX).map(|index| &self.rules[*index])
        {
            let value = if let Progress::Done(value) = rule.progress { value } else { Value::Undefined };
            rules.push(self.deciding_rule(
                &self.program.names[rule.name].text,
                rule.start,
                value,
                &rule.notes,
            ));
            for note in &rule.notes {
                if let Note::Rule(index) = note
                    && !indexes.contains(index)
                {
                    indexes.push(*index);
                }
            }
            next += 1;
        }
        rules
    }

    fn deciding_rule(&self, name: &str, start: u32, value: Value, notes: &[Note]) -> DecidingRule {
        let (name, value) = (show::cut(name.to_owned()), show::brief(self.heap, value));
        DecidingRule {
            name,
            at: Position::of(&self.program.source, start),
            value,
            reasons: self.reasons(notes),
        }
    }

    /// Each condition gets the values that were read since the one before it.
    fn reasons(&self, notes: &[Note]) -> Vec<Reason> {
        let program = self.program;
        let (mut reasons, mut values) = (Vec::new(), Vec::new());
        for note in notes {
            let (what, value) = match *note {
                Note::Read(id, value) => (program.written(id), value),
                Note::Item(name, value) => (show::cut(program.names[name].text.to_string()), value),
                Note::Condition(id, result) => {
                    let at = Position::of(&program.source, program.nodes[id].start);
                    let text = format!("{} -> {}", program.written(id), show::brief(self.heap, result));
                    reasons.push(Reason { condition: Some((at, text)), values: std::mem::take(&mut values) });
                    continue;
                }
                Note::Rule(_) => continue,
            };
            let line = format!("{what} = {}", show::brief(self.heap, value));
            if what != "_" && !values.contains(&line) {
                values.push(line);
            }
        }
        if !values.is_empty() {
            reasons.push(Reason { condition: None, values });
        }
        reasons
    }
}
