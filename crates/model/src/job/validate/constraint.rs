//! Validates constraints: operands, targets, regular expressions and versions.

use std::collections::BTreeSet;

use gotext::version::{Constraints, Flavour};
use sorting::Inserted;

use super::Faults;
use crate::job::{Constraint, Job, Operand};

/// Where constraints are declared. Each level allows less than the one before.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Place {
    /// A job or a group.
    Wide,
    Task,
    Device,
}

impl Job {
    /// The constraints of the job, of its groups and of its tasks.
    pub fn all_constraints(&self) -> impl Iterator<Item = &Constraint> {
        let of_groups = self.task_groups.iter().flat_map(|group| {
            group.constraints.iter().chain(group.tasks.iter().flat_map(|task| &task.constraints))
        });
        self.constraints.iter().chain(of_groups)
    }

    /// An error for each attribute such as `$attr.kernel.name`, which would be compared as plain text. Earlier releases
    /// accepted those, so this is not part of [`Job::validate`], and what the `stored` version has already is no error.
    pub fn missing_braces(&self, stored: Option<&Job>) -> Vec<String> {
        let known = std::cell::LazyCell::new(|| stored.map(Job::without_braces).unwrap_or_default());
        let new = self.without_braces().into_iter().filter(|target| !known.contains(target));
        new.map(|target| format!("attribute \"{target}\" is missing an opening brace")).collect()
    }

    fn without_braces(&self) -> BTreeSet<&str> {
        let affinities = self.task_groups.iter().flat_map(|group| {
            group.affinities.iter().chain(group.tasks.iter().flat_map(|task| &task.affinities))
        });
        let spreads = self.task_groups.iter().flat_map(|group| &group.spreads);
        self.all_constraints()
            .map(|constraint| constraint.l_target.as_str())
            .chain(affinities.chain(&self.affinities).map(|affinity| affinity.l_target.as_str()))
            .chain(spreads.chain(&self.spreads).map(|spread| spread.attribute.as_str()))
            .filter(|target| target.starts_with('$') && !target.starts_with("${"))
            .inserted()
    }
}

/// Adds one entry per invalid constraint.
pub(super) fn collect(constraints: &[Constraint], place: Place, faults: &mut Faults) {
    for (number, constraint) in constraints.iter().enumerate() {
        let (number, operand) = (number + 1, &constraint.operand);
        let inner = of_constraint(constraint, place);
        let spread = ["distinct_hosts", "distinct_property"].contains(&operand.as_str());
        if spread && place == Place::Device {
            faults.add(format!(
                "Constraint {number} validation failed: using unsupported operand \"{operand}\""
            ));
        } else if !inner.is_empty() {
            faults.add(format!("Constraint {number} validation failed: {inner}"));
        }
        if spread && place == Place::Task {
            faults.add(format!("Constraint {number} has disallowed Operand at task level: {operand}"));
        }
    }
}

fn of_constraint(constraint: &Constraint, place: Place) -> Faults {
    let mut faults = Faults::default();
    let (right, operand) = (constraint.r_target.as_str(), constraint.operand.as_str());
    let known = Operand::parse(operand).filter(|_| !operand.is_empty());
    if operand.is_empty() {
        faults.add("Missing constraint operand");
    }
    let Some(known) = known else {
        faults.add(format!("Unknown constraint type \"{operand}\""));
        faults.extend(attribute_fault(&constraint.l_target).filter(|_| place != Place::Device));
        return faults;
    };
    match known {
        Operand::DistinctHosts => return faults,
        Operand::DistinctProperty => faults.extend(allowed_count_fault(right)),
        Operand::IsSet | Operand::IsNotSet if !right.is_empty() => {
            faults.add(format!("Operator \"{operand}\" does not support an RTarget"));
        }
        Operand::IsSet | Operand::IsNotSet => {}
        Operand::SetContainsAll | Operand::SetContainsAny if right.is_empty() => {
            faults.add("Set contains constraint requires an RTarget");
        }
        Operand::Regexp | Operand::Version | Operand::Semver => {
            faults.extend(text_fault(known, right, "constraint"))
        }
        _ if right.is_empty() => faults.add(format!("Operator \"{operand}\" requires an RTarget")),
        _ => {}
    }
    if place != Place::Device {
        faults.extend(attribute_fault(&constraint.l_target));
    }
    faults
}

/// Checks that the right target parses as the operand requires.
pub(super) fn text_fault(operand: Operand, right: &str, block: &str) -> Option<String> {
    match operand {
        Operand::Regexp => {
            let fault = gotext::regexp::compile(right).err()?;
            Some(format!("Regular expression failed to compile: error parsing regexp: {fault}"))
        }
        Operand::Version => Constraints::parse(right, Flavour::Loose)
            .err()
            .map(|fault| format!("Version {block} is invalid: {fault}")),
        Operand::Semver => Constraints::parse(right, Flavour::Strict)
            .err()
            .map(|fault| format!("Semver {block} is invalid: {fault}")),
        _ => None,
    }
}

/// Checks that the left target is a valid node attribute.
fn attribute_fault(target: &str) -> Option<String> {
    if target.is_empty() {
        return Some("no attribute provided but is required by operator".to_owned());
    }
    let inner = target.strip_prefix("${")?;
    let Some(name) = inner.strip_suffix('}') else {
        return Some(format!("attribute \"{target}\" is missing a closing brace"));
    };
    let plain = ["node.unique.id", "node.unique.name", "node.datacenter", "node.class", "node.pool"];
    let known = plain.contains(&name) || name.starts_with("attr.") || name.starts_with("meta.");
    (!known).then(|| format!("unsupported attribute \"{target}\""))
}

/// Checks the limit of `distinct_property`: a positive number, or empty for 1.
fn allowed_count_fault(text: &str) -> Option<String> {
    match gotext::strconv::parse_uint(text) {
        Ok(0) => Some("Distinct Property must have an allowed count of 1 or greater: 0 < 1".to_owned()),
        Err(error) if !text.is_empty() => {
            Some(format!("Failed to convert RTarget \"{text}\" to uint64: {error}"))
        }
        _ => None,
    }
}
