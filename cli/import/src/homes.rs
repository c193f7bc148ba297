//! The machines on which a service's groups have their data, and constraints that name them. Pure.

use std::collections::{BTreeMap, BTreeSet};

use api::allocations::AllocStub;
use model::{ClientStatus, TaskGroup};
use serde_json::{Value, json};
use sorting::{Inserted, SliceOrder};

pub(super) const NODE_NAME: &str = "${node.unique.name}";
pub(super) const HOST_NAME: &str = "${attr.unique.hostname}";

/// Where one group has its data.
#[derive(Clone)]
pub(super) struct Home {
    pub(super) group: String,
    pub(super) count: usize,
    /// Such as `host path "/srv/db"`.
    pub(super) data: String,
    /// The attribute that names the machines.
    pub(super) attribute: &'static str,
    /// That attribute's value, by the node's id.
    pub(super) machines: BTreeMap<String, String>,
}

impl Home {
    /// The nodes that run the group, or did last. `None` if there are none.
    pub(super) fn of(group: &TaskGroup, data: String, allocs: &[AllocStub]) -> Option<Home> {
        let count = group.count.unsigned_abs() as usize;
        let mut own: Vec<_> = allocs.iter().filter(|alloc| alloc.task_group == group.name).collect();
        own.order_by_key(|alloc| (alloc.client_status == ClientStatus::Running, alloc.create_index));
        let mut names = BTreeSet::new();
        let last = own.into_iter().rev().filter(|alloc| names.insert(&alloc.name)).take(count);
        let machines: BTreeMap<_, _> =
            last.map(|alloc| (alloc.node_id.as_str().to_owned(), alloc.node_name.clone())).inserted();
        (!machines.is_empty()).then(|| Home {
            group: group.name.clone(),
            count,
            data,
            attribute: NODE_NAME,
            machines,
        })
    }

    pub(super) fn names(&self) -> String {
        Vec::from_iter(self.machines.values().map(String::as_str)).join(",")
    }

    /// Lets the group run only on these machines, and once on each if it did before.
    pub(super) fn bind(&self, job: &mut Value) {
        self.constrain(job, self.attribute, "set_contains_any", &self.names());
        if self.count > 1 && self.count == self.machines.len() {
            self.constrain(job, "", "distinct_hosts", "true");
        }
    }

    /// Asks for one allocation on any other machine, so that a plan shows whether there is one.
    pub(super) fn avoid(&self, job: &mut Value) {
        self.machines.values().for_each(|name| self.constrain(job, self.attribute, "!=", name));
        if let Some(group) = self.group_in(job) {
            group["Count"] = json!(1);
            group["Scaling"] = Value::Null;
        }
    }

    fn constrain(&self, job: &mut Value, attribute: &str, operator: &str, value: &str) {
        let Some(group) = self.group_in(job) else { return };
        let mut constraints = group["Constraints"].as_array().cloned().unwrap_or_default();
        constraints.push(json!({"LTarget": attribute, "Operand": operator, "RTarget": value}));
        group["Constraints"] = constraints.into();
    }

    fn group_in<'a>(&self, job: &'a mut Value) -> Option<&'a mut Value> {
        job.get_mut("TaskGroups")?.as_array_mut()?.iter_mut().find(|group| group["Name"] == self.group)
    }
}
