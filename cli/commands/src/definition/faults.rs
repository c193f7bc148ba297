//! Finds the mistakes in a definition that its types cannot prevent. A test runs this on every command.

use super::{Command, Kind};
use crate::args::table::{self, Flag, Role, Shape};

/// More arguments than any command names one by one.
const MANY_ARGUMENTS: usize = 10;

impl Command {
    /// One sentence for each mistake in the command's own flags and arguments.
    pub fn faults(&self) -> Vec<String> {
        let (arguments, flags): (Vec<&Flag>, Vec<&Flag>) =
            table::rows(self.flags).into_iter().partition(|row| row.role == Role::Argument);
        let mut faults = Vec::new();
        for (place, flag) in flags.iter().enumerate() {
            let listed = flag.role == Role::Listed;
            let checks = [
                (flags[..place].iter().any(|other| other.name() == flag.name()), "is declared twice"),
                (matches!(flag.shape, Shape::Required), "must be an Option"),
                (listed && flag.help().is_empty(), "has no help text"),
                (listed && !flag.is_switch() && flag.placeholder.is_empty(), "does not name its value"),
            ];
            for (_, what) in checks.into_iter().filter(|(applies, _)| *applies) {
                faults.push(format!("-{} {what}", flag.name()));
            }
        }
        let list = arguments.iter().position(|row| matches!(row.shape, Shape::Repeated(_)));
        if list.is_some_and(|place| place + 1 < arguments.len()) {
            faults.push("a list of arguments is not the last".to_owned());
        }
        let required = arguments.iter().rposition(|row| matches!(row.shape, Shape::Required));
        let held = required.map_or(0, |place| place + 1)..=list.map_or(arguments.len(), |_| MANY_ARGUMENTS);
        let allowed = |count: &usize| self.arity.iter().all(|rule| rule.check(self.name, *count).is_ok());
        if let Kind::Runnable(_) = self.kind
            && let Some(count) = (0..=MANY_ARGUMENTS).filter(allowed).find(|count| !held.contains(count))
        {
            faults.push(format!("the arity allows {count} arguments, and the fields do not"));
        }
        faults
    }
}
