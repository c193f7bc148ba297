//! What decided a rule. Each expression adds what it read, and each operator drops the notes of the operands that did
//! not decide its result. So `a and b` keeps only the side that was false, and `all` only the item that failed.

use crate::error::Result;
use crate::heap;
use crate::syntax::{Binary, Expression, NameId, NodeId, Unary};
use crate::value::Value;

/// The most notes that a rule keeps. They are the last, which are nearest to its result.
const OF_RULE_MAX: usize = 40;
/// A quantifier whose items all count, such as an `any` that fails, keeps no further item once it has this many notes.
pub(super) const OF_QUANTIFIER_MAX: usize = 12;
/// No more are taken. The rest of an expression that is this large goes unexplained.
const MAX: usize = 10_000;

#[derive(Debug, Clone, Copy)]
pub(super) enum Note {
    /// An expression that reads a value, or calls a function.
    Read(NodeId, Value),
    /// The variable of a loop.
    Item(NameId, Value),
    /// A comparison or a test, with its result.
    Condition(NodeId, Value),
    /// Another rule, by its index.
    Rule(usize),
}

pub(super) struct Notes {
    pub(super) are_wanted: bool,
    all: Vec<Note>,
}

impl Notes {
    pub(super) fn new(are_wanted: bool) -> Notes {
        Notes { are_wanted, all: Vec::new() }
    }

    /// The place of the next note.
    pub(super) fn mark(&self) -> usize {
        self.all.len()
    }

    pub(super) fn add(&mut self, note: Note) {
        if self.are_wanted && self.all.len() < MAX {
            self.all.push(note);
        }
    }

    /// Notes an expression whose operands have added their notes since `mark`.
    pub(super) fn add_result(&mut self, id: NodeId, expression: &Expression, mark: usize, value: Value) {
        match expression {
            // The name is that of a rule, which has added its own note.
            Expression::Name(_) if self.mark() > mark => {}
            Expression::Name(_) | Expression::Select(..) | Expression::Index(..) => {
                self.drop_since(mark);
                if !matches!(value, Value::Native(_) | Value::Function(_)) {
                    self.add(Note::Read(id, value));
                }
            }
            Expression::Call(..) => self.add(Note::Read(id, value)),
            Expression::Binary(Binary::Compare(..), ..)
            | Expression::Unary(Unary::Empty(_) | Unary::Defined(_), _) => {
                self.add(Note::Condition(id, value))
            }
            _ => {}
        }
    }

    pub(super) fn drop_since(&mut self, mark: usize) {
        self.all.truncate(mark);
    }

    pub(super) fn drop_between(&mut self, from: usize, to: usize) {
        if from < to {
            self.all.drain(from..to);
        }
    }

    /// Removes the notes since `mark`, and returns those that a rule keeps.
    pub(super) fn take(&mut self, mark: usize) -> Result<Vec<Note>> {
        if !self.are_wanted {
            return Ok(Vec::new());
        }
        let kept = self.all[mark.max(self.mark().saturating_sub(OF_RULE_MAX))..].to_vec();
        self.drop_since(mark);
        heap::spend(size_of_val(kept.as_slice()))?;
        Ok(kept)
    }
}
