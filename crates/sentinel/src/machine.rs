//! The interpreter: the state of one evaluation, which walks the parsed policy.

mod call;
mod expression;
mod notes;
mod repetition;
mod scope;
mod statement;
mod verdict;

use gotext::budget;

use self::notes::{Note, Notes};
use self::scope::{ScopeId, Scopes};
use crate::error::{Fault, Result, fail};
use crate::heap::{self, Heap};
use crate::import::nomad_var::Reader;
use crate::limits::DEPTH;
use crate::patterns::Patterns;
use crate::subject::Subject;
use crate::syntax::{Function, NameId, Program, Rule};
use crate::value::{Text, Value};

/// A precheck may run on a stack that its caller has partly used.
const PRECHECK_DEPTH: usize = 64;
/// A precheck needs no exact count, so it asks the budget for this many steps at once.
const PRECHECK_STEPS_AT_ONCE: usize = 16;

/// What an evaluation is for.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Purpose {
    /// To pass if that takes little. An error only means that it gives up.
    Precheck,
    Verdict,
    /// To note which conditions and values decide each rule.
    Reasons,
}

pub(crate) struct Machine<'a> {
    pub(crate) heap: &'a mut Heap,
    pub(crate) variables: &'a mut Reader,
    pub(crate) now_ns: i64,
    pub(crate) printed: String,
    program: &'a Program,
    patterns: &'a Patterns,
    subject: &'a [(&'static str, Value)],
    /// Where the program's literals are in the heap.
    literals_start: usize,
    scopes: Scopes,
    closures: Vec<(&'a Function, ScopeId)>,
    rules: Vec<LazyRule<'a>>,
    notes: Notes,
    purpose: Purpose,
    depth: usize,
    /// Steps that the budget has granted, and that are not yet taken.
    steps_granted: usize,
}

/// A rule that has been defined. It is evaluated when it is first read.
struct LazyRule<'a> {
    syntax: &'a Rule,
    scope: ScopeId,
    name: NameId,
    /// The offset of its assignment.
    start: u32,
    progress: Progress,
    notes: Vec<Note>,
}

#[derive(Clone, Copy)]
enum Progress {
    Waiting,
    Running,
    Done(Value),
}

impl<'a> Machine<'a> {
    pub(crate) fn new(
        program: &'a Program,
        patterns: &'a Patterns,
        subject: &'a mut Subject,
        now_ns: i64,
        purpose: Purpose,
    ) -> Machine<'a> {
        let literals = subject.heap.write(|all| all.extend_from_slice(&program.literals));
        Machine {
            heap: &mut subject.heap,
            variables: &mut subject.variables,
            now_ns,
            printed: String::new(),
            program,
            patterns,
            subject: &subject.globals,
            literals_start: literals.range().start,
            scopes: Scopes::new(program.names.len()),
            closures: Vec::new(),
            rules: Vec::new(),
            notes: Notes::new(purpose == Purpose::Reasons),
            purpose,
            depth: if purpose == Purpose::Precheck { DEPTH - PRECHECK_DEPTH } else { 0 },
            steps_granted: 0,
        }
    }

    /// Executes the policy from top to bottom, and returns the value of `main`.
    pub(crate) fn run(&mut self) -> Result<Value> {
        let program = self.program;
        self.block(&program.statements)?;
        let main = self.read(program.main);
        // A function that cannot fail gives an empty result when the budget refuses it.
        main.and_then(|main| Ok(budget::check().map(|()| main)?))
            .map_err(|fault| fault.at(program.main_start))
    }

    /// Counts one more expression or statement that is under evaluation.
    #[inline]
    fn descend(&mut self) -> Result<()> {
        if self.steps_granted == 0 || self.depth == DEPTH {
            self.ask_for_steps()?;
        }
        self.steps_granted -= 1;
        self.depth += 1;
        Ok(())
    }

    /// It also reports the limit on the depth, so that [`Machine::descend`] is small enough to be inlined.
    fn ask_for_steps(&mut self) -> Result<()> {
        let count = if self.purpose == Purpose::Precheck { PRECHECK_STEPS_AT_ONCE } else { 1 };
        budget::steps(count)?;
        if self.depth == DEPTH {
            fail!("calls, rules and expressions nest more than {DEPTH} levels deep");
        }
        self.steps_granted = count;
        Ok(())
    }

    fn literal(&self, text: Text) -> Value {
        Value::Text(text.moved(self.literals_start))
    }

    /// What a name stands for: a variable, a built-in function or a value of the subject.
    #[inline]
    fn lookup(&self, id: NameId) -> Result<Value> {
        match self.scopes.get(id)?.or_else(|| self.predeclared(id)) {
            Some(value) => Ok(value),
            None => Err(self.about(id, "is not defined")),
        }
    }

    fn predeclared(&self, id: NameId) -> Option<Value> {
        let name = &self.program.names[id];
        let of_subject =
            || self.subject.iter().find(|(known, _)| *known == &*name.text).map(|(_, value)| *value);
        name.builtin.map(Value::Native).or_else(of_subject)
    }

    /// The value of a name in an expression.
    fn read(&mut self, id: NameId) -> Result<Value> {
        match self.lookup(id)? {
            Value::Rule(index) => self.force(index),
            Value::Import(_) => Err(self.about(id, "is an import, which is not a value")),
            value => Ok(value),
        }
    }

    fn about(&self, id: NameId, what: &str) -> Fault {
        Fault::new(format_args!("\"{:.80}\" {what}", self.program.names[id].text))
    }

    fn new_rule(&mut self, syntax: &'a Rule, name: NameId, start: u32) -> Result<Value> {
        heap::spend(2 * size_of::<LazyRule<'_>>())?;
        let scope = self.scopes.capture()?;
        self.rules.push(LazyRule {
            syntax,
            scope,
            name,
            start,
            progress: Progress::Waiting,
            notes: Vec::new(),
        });
        Ok(Value::Rule(self.rules.len() - 1))
    }

    fn force(&mut self, index: usize) -> Result<Value> {
        let LazyRule { syntax, scope, name, progress, .. } = self.rules[index];
        let value = match progress {
            Progress::Done(value) => value,
            Progress::Running => return Err(self.about(name, "is a rule that depends on itself")),
            Progress::Waiting => {
                self.rules[index].progress = Progress::Running;
                let (outer, mark) = (self.scopes.switch(scope), self.notes.mark());
                let value = self.rule(syntax)?;
                self.scopes.switch(outer);
                self.rules[index].progress = Progress::Done(value);
                self.rules[index].notes = self.notes.take(mark)?;
                value
            }
        };
        self.notes.add(Note::Rule(index));
        Ok(value)
    }

    fn rule(&mut self, rule: &Rule) -> Result<Value> {
        let Some(when) = rule.when else { return self.value(rule.body) };
        match self.value(when)?.truth() {
            Some(true) => self.value(rule.body),
            Some(false) => Ok(Value::Bool(true)),
            None => Ok(Value::Undefined),
        }
    }
}
