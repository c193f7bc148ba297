//! Finds what is left of the releases before the previous one, which this release no longer serves. Pure.

use gotext::version::{Constraints, Flavour};
use model::FeatureLevel;
use model::ingress::{ACME_JOB, NAMESPACE};
use model::node::version;
use runtime::COMPAT_VERSION;
use serde_json::Value;

use super::dependents::each;
use super::string;
use super::verdict::Finding;
use crate::Name;

/// `level` is what an agent reports; the first releases report none.
pub(super) fn of_agent(level: &Value) -> Option<Finding> {
    let level = string(level).parse().map_or(FeatureLevel::FIRST, FeatureLevel);
    level.check_served().err().map(|too_old| Finding::stops(format!("it {too_old}")))
}

pub(super) fn of_job(name: &Name, job: &Value) -> Vec<Finding> {
    let groups = || each(&job["TaskGroups"]);
    let owners = [job].into_iter().chain(groups()).chain(groups().flat_map(|group| each(&group["Tasks"])));
    let constraints = owners.flat_map(|owner| each(&owner["Constraints"]));
    let on_version = constraints.filter(|constraint| constraint["LTarget"] == version::TARGET);
    let mut found = Vec::from_iter(on_version.filter_map(of_constraint));
    if name.namespace == NAMESPACE && name.key == ACME_JOB {
        found.push(Finding::stops(format!(
            "it belongs to the ingress of release 0.5.0; run `drover setup ingress` of {} with your flags first",
            FeatureLevel::OLDEST_SERVED_RELEASE
        )));
    }
    found
}

/// The previous release also accepts a node if its former version of Nomad would meet the constraint.
fn of_constraint(constraint: &Value) -> Option<Finding> {
    let (operand, wanted) = (string(&constraint["Operand"]), string(&constraint["RTarget"]));
    let accepts = |flavour| Constraints::parse(wanted, flavour).is_ok_and(|all| all.accept(COMPAT_VERSION));
    let is_met = match operand {
        "version" => Some(accepts(Flavour::Loose)),
        "semver" => Some(accepts(Flavour::Strict)),
        "=" | "==" | "is" => Some(wanted == COMPAT_VERSION),
        _ => None,
    };
    let text = format!(
        "nodes now meet its constraint `{} {operand} {wanted}` only as {COMPAT_VERSION}, and no longer as 1.10.5; \
         change or remove it",
        version::TARGET
    );
    match is_met {
        Some(true) => None,
        Some(false) => Some(Finding::stops(text)),
        None => Some(Finding::differs(text)),
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn only_an_agent_before_the_previous_release_is_named() {
        let level = |number: u32| json!(number.to_string());
        let oldest = FeatureLevel::OLDEST_SERVED.0;
        let named = [Value::Null, level(oldest - 1), level(oldest), level(oldest + 1)]
            .map(|one| of_agent(&one).is_some());
        assert_eq!(named, [true, true, false, false]);
    }
}
