//! A version of a job that runs only in some of its slots. Pure.
//!
//! Each exclusive group gets one constraint, which lists the nodes that may run it. Further words in that list match no
//! node: they name all slots and the values that were replaced, so that another command can go on from there. The
//! job's `meta` cannot hold them, because a change to that restarts the tasks.

use api::job::Job;
use commands::http::Whole;
use serde_json::{Value, json};

use crate::cluster::text;
use crate::job;
use crate::slots::{Slot, exclusive_groups};

const NODE_ID: &str = "${node.unique.id}";
/// The first word of the constraint's list.
const MARK: &str = "drover-import";

/// The job for `cluster`, which holds the slots `held` out of `all`.
pub(super) fn of(whole: &Whole<Job>, cluster: &str, all: &[Slot], held: &[Slot]) -> Value {
    let (mut job, exclusive) = (whole.json().clone(), exclusive_groups(whole));
    for (read, group) in job::groups(whole).iter().zip(groups_in(&mut job)) {
        let name = text(&read.name);
        let mut words = vec![MARK.to_owned()];
        // Neither a revert nor an autoscaler may take back a slot that the other cluster holds by then.
        let mut changes = vec![
            ("/Update/AutoRevert", json!(false)),
            ("/Update/AutoPromote", json!(false)),
            ("/Update/Canary", json!(0)),
            ("/Scaling/Enabled", json!(false)),
        ];
        let is_own = |slot: &&Slot| slot.group == name;
        let is_exclusive = exclusive.iter().any(|group| text(&group.name) == name);
        words.extend(held.iter().filter(is_own).map(|slot| slot.node_in(cluster).to_owned()));
        words.extend(all.iter().filter(is_own).map(|slot| format!("{}+{}", slot.nomad, slot.drover)));
        if is_exclusive && !job::is_on_every_node(whole) {
            changes
                .extend([("/Count", json!(held.iter().filter(is_own).count())), ("/Scaling/Min", json!(0))]);
        }
        for (pointer, value) in changes {
            if let Some(field) = group.pointer_mut(pointer).filter(|field| **field != value) {
                words.push(format!("{pointer}={}", std::mem::replace(field, value)));
            }
        }
        // Any other group may run on every node, and its constraint only holds the words.
        let operator = if is_exclusive { "set_contains_any" } else { "!=" };
        let mut constraints = group["Constraints"].as_array().cloned().unwrap_or_default();
        constraints.push(json!({"LTarget": NODE_ID, "Operand": operator, "RTarget": words.join(",")}));
        group["Constraints"] = constraints.into();
    }
    job
}

/// Undoes [`of`], and leaves any other job as it is.
pub(super) fn make_whole(job: &mut Value) {
    for group in groups_in(job) {
        let Some(constraints) = group.get_mut("Constraints").and_then(Value::as_array_mut) else { continue };
        let marked = Vec::from_iter(constraints.extract_if(.., |constraint| list(constraint).is_some()));
        let words = marked.iter().filter_map(list).flat_map(|list| list.split(','));
        for (pointer, value) in words.filter_map(|word| word.split_once('=')) {
            if let Some((field, value)) = group.pointer_mut(pointer).zip(value.parse().ok()) {
                *field = value;
            }
        }
    }
}

/// All slots that a version in `cluster` names, each with whether it holds it. A whole job names none.
pub(super) fn slots(job: &Whole<Job>, cluster: &str) -> Vec<(Slot, bool)> {
    let mut found = Vec::new();
    for (read, group) in
        job::groups(job).iter().zip(job.json()["TaskGroups"].as_array().into_iter().flatten())
    {
        let lists = group["Constraints"].as_array().into_iter().flatten().filter_map(list);
        let words = Vec::from_iter(lists.flat_map(|list| list.split(',')));
        for (nomad, drover) in words.iter().filter_map(|word| word.split_once('+')) {
            let [group, nomad, drover] = [text(&read.name), nomad, drover].map(str::to_owned);
            let slot = Slot { group, nomad, drover };
            let is_held = words.contains(&slot.node_in(cluster));
            found.push((slot, is_held));
        }
    }
    found
}

/// True for a version that a move has made, and that is not stopped.
pub(super) fn runs(job: &Whole<Job>) -> bool {
    job.stop != Some(true) && !slots(job, "").is_empty()
}

/// True if the other cluster holds all slots of the group. In a system job it then fits no node, as intended.
pub(super) fn awaits_its_turn(job: &Whole<Job>, cluster: &str, group: &str) -> bool {
    let own = Vec::from_iter(slots(job, cluster).into_iter().filter(|(slot, _)| slot.group == group));
    !own.is_empty() && own.iter().all(|(_, is_held)| !is_held)
}

fn list(constraint: &Value) -> Option<&str> {
    constraint["RTarget"].as_str().filter(|_| constraint["LTarget"] == NODE_ID)?.strip_prefix(MARK)
}

fn groups_in(job: &mut Value) -> impl Iterator<Item = &mut Value> {
    job.get_mut("TaskGroups").and_then(Value::as_array_mut).into_iter().flatten()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cluster::decode;

    #[test]
    fn a_partial_version_holds_all_that_a_later_command_needs() {
        let proxy = json!({
            "Name": "proxy", "Count": 2, "Constraints": [], "Scaling": {"Min": 2, "Max": 3, "Enabled": true},
            "Networks": [{"ReservedPorts": [{"Label": "a", "Value": 80}]}],
        });
        let app = json!({"Name": "app", "Count": 3, "Constraints": [], "Update": {"AutoRevert": true}});
        let whole = json!({"ID": "j", "Type": "service", "TaskGroups": [proxy, app]});
        let all =
            [1, 2].map(|n| Slot { group: "proxy".into(), nomad: format!("n{n}"), drover: format!("d{n}") });
        let mut job = of(&decode(&whole).unwrap(), "Drover", &all, &all[1..]);
        let groups = &job["TaskGroups"];
        assert_eq!([&groups[0]["Count"], &groups[0]["Scaling"]["Min"], &groups[1]["Count"]], [1, 0, 3]);
        assert_eq!(groups[1]["Update"]["AutoRevert"], false);
        assert_eq!(
            slots(&decode(&job).unwrap(), "Drover"),
            [(all[0].clone(), false), (all[1].clone(), true)]
        );
        make_whole(&mut job);
        assert_eq!(job, whole);
    }
}
