//! Which jobs move one machine at a time, and in which order. Pure.

use api::allocations::AllocStub;
use api::job::{Job, TaskGroup};
use model::{ClientStatus, DesiredStatus};
use sorting::SliceOrder;

use crate::cluster::{items, text};
use crate::data::JobData;
use crate::job;

/// A group's allocation on one machine, which only one cluster at a time may run.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Slot {
    pub(super) group: String,
    /// The id of the machine's node in Nomad.
    pub(super) nomad: String,
    /// The id of the machine's node in Drover.
    pub(super) drover: String,
}

impl Slot {
    /// `cluster` is `Nomad` or `Drover`.
    pub(super) fn node_in(&self, cluster: &str) -> &str {
        if cluster == "Nomad" { &self.nomad } else { &self.drover }
    }

    pub(super) fn has(&self, cluster: &str, alloc: &AllocStub) -> bool {
        alloc.task_group == self.group && alloc.node_id.as_str() == self.node_in(cluster)
    }
}

pub(super) fn static_ports(group: &TaskGroup) -> impl Iterator<Item = i64> {
    let of_tasks = items(&group.tasks).iter().flat_map(|task| &task.resources).flat_map(|has| &has.networks);
    group.networks.iter().chain(of_tasks).flat_map(|network| &network.reserved_ports).map(|port| port.value)
}

/// The groups that cannot run in both clusters on one machine.
pub(super) fn exclusive_groups(job: &Job) -> Vec<&TaskGroup> {
    let data = JobData::of(job);
    let all = job::groups(job).iter();
    all.filter(|group| static_ports(group).next().is_some() || data.is_exclusive(text(&group.name))).collect()
}

pub(super) fn is_live(alloc: &AllocStub) -> bool {
    alloc.desired_status == DesiredStatus::Run
        && matches!(alloc.client_status.known(), Some(ClientStatus::Running | ClientStatus::Pending))
}

/// True if another machine can serve one of the job's static ports while the first one changes its cluster, and
/// nothing else needs the whole job to stop.
pub(super) fn can_take_turns(job: &Job, allocs: &[AllocStub]) -> bool {
    let live = Vec::from_iter(allocs.iter().filter(|alloc| is_live(alloc)));
    let has_peer = |one: &&AllocStub| {
        live.iter().any(|other| {
            one.node_id != other.node_id && share_a_port(job, &one.task_group, &other.task_group)
        })
    };
    // Without a static port, nothing makes a scheduler put a service's second allocation on the second machine.
    let is_once_per_machine =
        |group: &&TaskGroup| group.count <= Some(1) || static_ports(group).next().is_some();
    !job::is_batch(job)
        && job::tasks(job).all(|task| task.schedule.is_none())
        && JobData::of(job).is_separate_on_each_machine()
        && exclusive_groups(job).iter().all(is_once_per_machine)
        && live.iter().any(has_peer)
}

/// The slots that `cluster` gives up next, out of those that it holds. What does not run goes first.
///
/// A lower count stops a service's allocation with the highest index, so that decides. Its groups go together because
/// they may need each other, unless they serve the same port.
pub(super) fn next_turn(job: &Job, cluster: &str, held: &[Slot], allocs: &[AllocStub]) -> Vec<Slot> {
    let mut ranked = held.to_vec();
    ranked.order_by_cached_key(|slot| {
        let alloc = allocs.iter().find(|alloc| is_live(alloc) && slot.has(cluster, alloc));
        (alloc.is_none(), alloc.map(|alloc| (index(alloc), alloc.create_index)))
    });
    let mut turn: Vec<Slot> = Vec::new();
    for (at, slot) in ranked.iter().enumerate().rev() {
        let fits = if job::is_on_every_node(job) {
            turn.iter().all(|chosen| chosen.nomad == slot.nomad)
        } else {
            ranked[at + 1..].iter().all(|higher| higher.group != slot.group)
                && turn.iter().all(|chosen| !share_a_port(job, &chosen.group, &slot.group))
        };
        turn.extend(fits.then(|| slot.clone()));
    }
    turn
}

fn share_a_port(job: &Job, one: &str, other: &str) -> bool {
    let [one, other] = [one, other].map(|name| {
        Vec::from_iter(
            job::groups(job).iter().filter(|group| text(&group.name) == name).flat_map(static_ports),
        )
    });
    one.iter().any(|port| other.contains(port))
}

/// The number at the end of a name such as `web.main[2]`.
fn index(alloc: &AllocStub) -> Option<u64> {
    alloc.name.rsplit_once('[')?.1.strip_suffix(']')?.parse().ok()
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;
    use crate::cluster::decode;

    fn group(name: &str, port: u16) -> Value {
        json!({"Name": name, "Networks": [{"ReservedPorts": [{"Label": "a", "Value": port}]}]})
    }

    fn job(kind: &str, groups: &[Value]) -> Job {
        decode(&json!({"ID": "j", "Type": kind, "TaskGroups": groups})).unwrap()
    }

    fn alloc((group, index, node): (&str, u64, &str)) -> AllocStub {
        let alloc = json!({
            "TaskGroup": group, "Name": format!("j.{group}[{index}]"), "NodeID": node,
            "DesiredStatus": "run", "ClientStatus": "running",
        });
        decode(&alloc).unwrap()
    }

    #[test]
    fn only_data_of_single_machines_allows_turns() {
        let allocs = [("a", 0, "m1"), ("a", 1, "m2")].map(alloc);
        for (volume, expected) in [
            (json!({"Type": "host", "Source": "v"}), true),
            (json!({"Type": "host", "Source": "v", "PerAlloc": true}), false),
            (json!({"Type": "csi", "Source": "v", "AccessMode": "single-node-writer"}), false),
        ] {
            let mut group = group("a", 80);
            group["Volumes"] = json!({"v": volume});
            assert_eq!(can_take_turns(&job("service", &[group]), &allocs), expected, "{volume}");
        }
        assert!(!can_take_turns(&job("service", &[group("a", 80)]), &allocs[..1]));
        assert!(!can_take_turns(&job("sysbatch", &[group("a", 80)]), &allocs));
    }

    #[test]
    fn a_turn_takes_each_port_from_one_machine() {
        let placed = [("a", 10, "m1"), ("a", 9, "m2"), ("b", 0, "m3"), ("c", 0, "m2")];
        let held = placed.map(|(group, _, node)| Slot {
            group: group.to_owned(),
            nomad: node.to_owned(),
            drover: String::new(),
        });
        let job = job("service", &[group("a", 80), group("b", 80), group("c", 81)]);
        assert_eq!(next_turn(&job, "Nomad", &held, &placed.map(alloc)), [held[0].clone(), held[3].clone()]);
    }
}
