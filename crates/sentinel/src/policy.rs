//! A parsed policy, and its verdict on a subject.

use gotext::budget::{self, Amount, Stop};

use crate::budget::Budget;
use crate::error::SyntaxError;
use crate::failure::{Cause, Failure};
use crate::import::Import;
use crate::limits::{BUDGET, SHARED_STEPS};
use crate::machine::{Machine, Purpose};
use crate::parser;
use crate::patterns::Patterns;
use crate::subject::Subject;
use crate::syntax::{Action, Node, Program};

/// What statements, names and literals take once they are parsed, for each byte of dense text.
const BYTES_PER_SOURCE_BYTE: usize = 32;

/// A policy that is ready to be evaluated, by any number of threads at once.
#[derive(Debug)]
pub struct Policy {
    pub(crate) program: Program,
    pub(crate) patterns: Patterns,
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
        self.imports(&[Import::Time])
    }

    pub(crate) fn reads_variables(&self) -> bool {
        self.imports(&[Import::NomadVar])
    }

    fn imports(&self, any: &[Import]) -> bool {
        // The imports come before all other statements.
        let mut imports = self.program.statements.iter().map_while(|one| match one.action {
            Action::Import(_, import) => Some(import),
            _ => None,
        });
        imports.any(|import| any.contains(&import))
    }

    /// An estimate of the memory that it holds. It grows as evaluations compile regular expressions.
    pub fn bytes(&self) -> usize {
        let nodes = self.program.nodes.capacity() * size_of::<Node>();
        nodes + BYTES_PER_SOURCE_BYTE * self.source_bytes() + self.patterns.bytes()
    }

    pub(crate) fn source_bytes(&self) -> usize {
        self.program.source.len()
    }

    /// Judges a subject, and leaves it as it was. `now_ns` is `time.now`, in nanoseconds since 1970.
    ///
    /// # Errors
    ///
    /// The subject does not pass, or the policy ends with an error or at one of the [`limits`](crate::limits).
    pub fn evaluate(&self, subject: &mut Subject, now_ns: i64) -> Result<(), Failure> {
        self.evaluate_within(&mut Budget::default(), subject, now_ns)
    }

    /// Like [`Policy::evaluate`], as one of several evaluations that share a budget.
    ///
    /// # Errors
    ///
    /// Also when that budget is spent.
    pub fn evaluate_within(
        &self,
        shared: &mut Budget,
        subject: &mut Subject,
        now_ns: i64,
    ) -> Result<(), Failure> {
        subject.heap.keep();
        subject.variables.asked.clear();
        match self.run(shared, subject, now_ns, Purpose::Verdict) {
            // Nearly all evaluations pass, so the reasons are collected only in a second one.
            Err(failure) if !failure.is_error() => Err(self
                .run(shared, subject, now_ns, Purpose::Reasons)
                .err()
                .filter(|_| !shared.is_spent())
                .unwrap_or(failure)),
            verdict => verdict,
        }
    }

    fn run(
        &self,
        shared: &mut Budget,
        subject: &mut Subject,
        now_ns: i64,
        purpose: Purpose,
    ) -> Result<(), Failure> {
        let limit = Amount { steps: BUDGET.steps.min(shared.steps), ..BUDGET };
        let mut machine = Machine::new(&self.program, &self.patterns, subject, now_ns, purpose);
        let (main, account) = budget::within(limit, None, || machine.run());
        let mut verdict = machine.verdict(main);
        subject.heap.undo();
        shared.steps -= account.spent.steps;
        if let (Err(failure), Some(stop)) = (&mut verdict, account.stop)
            && let Cause::Error(at, _) = failure.cause
        {
            let message = if matches!(stop, Stop::Steps(_)) && limit != BUDGET {
                shared.steps = 0;
                format!(
                    "the policies together take more than the limit of {SHARED_STEPS} steps for one request"
                )
            } else {
                format!("the policy {stop}")
            };
            failure.cause = Cause::Limit(at, message);
        }
        verdict
    }
}
