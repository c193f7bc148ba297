//! A parsed policy, and its verdict on a subject.

use gotext::budget;

use crate::error::SyntaxError;
use crate::failure::Failure;
use crate::import::Import;
use crate::limits::BUDGET;
use crate::machine::Machine;
use crate::parser;
use crate::patterns::Patterns;
use crate::subject::Subject;
use crate::syntax::{Action, Program};

/// A policy that is ready to be evaluated, by any number of threads at once.
#[derive(Debug)]
pub struct Policy {
    program: Program,
    patterns: Patterns,
}

impl Policy {
    /// Parses a policy's text, which may begin with a byte order mark.
    ///
    /// # Errors
    ///
    /// The text breaks the grammar or a limit, has an import that does not exist here, or never assigns `main`.
    pub fn parse(source: &str) -> Result<Policy, SyntaxError> {
        let source = source.strip_prefix('\u{feff}').unwrap_or(source);
        let program = parser::parse(source).map_err(|fault| {
            let (at, message) = fault.located(source);
            SyntaxError { at, message }
        })?;
        Ok(Policy { program, patterns: Patterns::default() })
    }

    /// Whether the policy has this name in it. If not, a subject needs no value of that name.
    pub fn mentions(&self, name: &str) -> bool {
        self.program.names.iter().any(|known| &*known.text == name)
    }

    /// True if the policy imports `time`, under whatever name.
    pub fn reads_time(&self) -> bool {
        self.program.statements.iter().any(|one| matches!(one.action, Action::Import(_, Import::Time)))
    }

    /// Judges a subject, and leaves it as it was. `now_ns` is `time.now`, in nanoseconds since 1970.
    ///
    /// # Errors
    ///
    /// The subject does not pass, or the policy ends with an error or at one of the [`limits`](crate::limits).
    pub fn evaluate(&self, subject: &mut Subject, now_ns: i64) -> Result<(), Failure> {
        subject.heap.keep();
        match self.run(subject, now_ns, false) {
            // Nearly all evaluations pass, so the reasons are collected only in a second one.
            Err(failure) if !failure.is_error() => {
                Err(self.run(subject, now_ns, true).err().unwrap_or(failure))
            }
            verdict => verdict,
        }
    }

    fn run(&self, subject: &mut Subject, now_ns: i64, explains: bool) -> Result<(), Failure> {
        let mut machine = Machine::new(&self.program, &self.patterns, subject, now_ns, explains);
        let (main, _) = budget::within(BUDGET, None, || machine.run());
        let verdict = machine.verdict(main);
        subject.heap.undo();
        verdict
    }
}
