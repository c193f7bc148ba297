//! Finds out quickly that a subject passes all policies, as nearly all subjects do.
//!
//! It never finds that one fails. Verdicts, reports and printed text come only from [`Policy::evaluate`] on a whole
//! subject, so the precheck may give up wherever going on would take long.

use gotext::budget;

use crate::error::ConvertError;
use crate::limits::PRECHECK_BUDGET;
use crate::machine::{Machine, Purpose};
use crate::policy::Policy;
use crate::subject::Subject;
use crate::words::Words;

/// An evaluation begins by copying its policy's literals and making room for its names.
const SOURCE_BYTES_PER_STEP: usize = 64;

/// Adds the values whose names its second argument accepts.
type Fill<'a> = &'a dyn Fn(&mut Subject, &dyn Fn(&str) -> bool) -> Result<(), ConvertError>;

/// True only if [`Policy::evaluate`] would pass the subject for each of the policies. False says nothing.
///
/// It ends within [`PRECHECK_BUDGET`]. `fill` makes the subject, and may be called twice.
pub fn precheck(policies: &[&Policy], now_ns: i64, fill: Fill<'_>) -> bool {
    // A variable may need a key that the caller has yet to fetch.
    !policies.iter().any(|policy| policy.reads_variables())
        && budget::within(PRECHECK_BUDGET, None, || all_pass(policies, now_ns, fill)).0.is_some()
}

fn all_pass(policies: &[&Policy], now_ns: i64, fill: Fill<'_>) -> Option<()> {
    let mut words = Words::default();
    policies.iter().for_each(|policy| words.add_all(&policy.program.words));
    let source_bytes: usize = policies.iter().map(|policy| policy.source_bytes()).sum();
    budget::steps(source_bytes / SOURCE_BYTES_PER_STEP).ok()?;
    let convert = |fields| {
        let mut subject = Subject { fields, ..Subject::default() };
        fill(&mut subject, &|name| words.may_have(name)).ok()?;
        subject.heap.keep();
        Some(subject)
    };
    let mut subject = convert(Some(words.clone()))?;
    for policy in policies {
        let mut passed = passes(policy, &mut subject, now_ns);
        if subject.heap.has_lacked_fields() {
            subject = convert(None)?;
            passed = passes(policy, &mut subject, now_ns);
        }
        passed.then_some(())?;
    }
    Some(())
}

fn passes(policy: &Policy, subject: &mut Subject, now_ns: i64) -> bool {
    let mut machine = Machine::new(&policy.program, &policy.patterns, subject, now_ns, Purpose::Precheck);
    let passed = machine.run().is_ok_and(|main| machine.passes(main));
    subject.heap.undo();
    passed
}
