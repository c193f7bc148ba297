//! What the node's code makes of an allocation's first task, without starting it.

use std::path::Path;
use std::sync::Arc;

use drivers::network::AllocNetwork;
use drivers::{Abilities, Root, TaskAddress};
use model::{Allocation, Node, Task};
use serde_json::json;
use workdir::AllocDir;

use super::Outcome;
use crate::node::store::task_row::RestartTracker;
use crate::peers::consul;
use crate::task::config::{ConfigInputs, TaskSite, task_config};
use crate::task::hook::artifacts;
use crate::task::interpolate::Budget;
use crate::task::restart::Ending;
use crate::task::role::TaskRole;
use crate::task::scope::Scope;
use crate::task::services::{Up, active_services};
use crate::task::templates::{Site, observed};
use crate::task::{identities, kept, resolv_conf, secret_blocks};

const SECOND_NS: i64 = 1_000_000_000;

pub(super) fn add(outcome: &mut Outcome, alloc: &Arc<Allocation>, node: &Node, scratch: &Path) {
    let (site, budget) = (site(alloc, scratch), Budget::default());
    let inputs = ConfigInputs::of(node.clone());
    let place = Site::of(&site, Scope::whole(&inputs, &site, Root::Image, &budget), &inputs.node);
    let task = &site.task;
    outcome.refusal.extend(mistakes::secrets::refusal(task));
    outcome.warnings.extend(site.unused_keys());
    let request =
        |artifact| format!("{:?}", artifacts::request(&site, &place, artifact, 0, Default::default()));
    let query = |block| secret_blocks::query(block, &place.variables(&budget)).embedded_tmpl;
    let network =
        (drivers::network::needed(alloc), resolv_conf::network_names(alloc, &Default::default(), node, ""));
    outcome.facets.extend([
        ("files", task.templates.iter().map(|template| observed::file(template, &place)).collect()),
        (
            "config",
            format!("{:?}", task_config(&inputs, &site, Abilities { root: Root::Image, mounts: true })),
        ),
        ("reactions", task.templates.iter().map(|template| observed::reaction(template, &place)).collect()),
        ("artifacts", task.artifacts.iter().map(request).collect()),
        ("secrets", task.secrets.iter().map(query).collect()),
        ("identities", identities::files(task).collect()),
        ("network", format!("{network:?}")),
        ("services", services(&site, node)),
        ("role", format!("{:?}", TaskRole::of(task))),
        ("restarts", restarts(task)),
        ("schedule", schedule(task)),
    ]);
    site.dirs.alloc.remove().unwrap();
}

/// The task in new directories, with signed identities.
fn site(alloc: &Arc<Allocation>, scratch: &Path) -> TaskSite {
    let (root, task) = (AllocDir::at(scratch.join("alloc")), alloc.group().unwrap().tasks[0].clone());
    let dirs = root.task(&task.name);
    root.make().and_then(|()| dirs.make_plain()).unwrap();
    if identities::needed(&task) {
        let signed = ["default", "other"].map(|name| json!({"name": name, "token": name, "expires_at": 0}));
        kept::write(&dirs, "identities.json", &signed).unwrap();
    }
    let network = AllocNetwork { ip: "192.0.2.8".into(), ..AllocNetwork::default() };
    TaskSite { alloc: Arc::clone(alloc), task, dirs, network, generation: 0, started_at_ns: 0 }
}

/// What Consul would be sent, and the task of each check, for an ordinary allocation and for a canary.
fn services(site: &TaskSite, node: &Node) -> String {
    let (mut alloc, name) = ((*site.alloc).clone(), &site.task.name);
    let address = TaskAddress { ip: "192.0.2.9".into(), ..TaskAddress::default() };
    let addresses = [(name.clone(), address)].into();
    let up = Up { group: true, tasks: [name.clone()].into(), addresses, ..Up::default() };
    let of = |canary| {
        alloc.deployment_status.get_or_insert_default().canary = canary;
        let active =
            active_services(&alloc, node, "", &site.dirs.alloc, &site.network, &up, &Budget::default());
        let tasks: String = active.checks.values().map(|spec| spec.task.as_str()).collect();
        format!("{tasks} {}", consul::observed::bodies(active))
    };
    [false, true].map(of).concat()
}

/// The verdicts about a task that fails once a minute.
fn restarts(task: &Task) -> String {
    let mut tracker = RestartTracker::default();
    let verdict = |minute: i64| {
        tracker.decide(&task.restart_policy, true, Ending::Failure, minute * 60 * SECOND_NS, 0.0)
    };
    format!("{:?}", [1, 2, 3, 4].map(verdict))
}

/// The hours of a day in which the task may run.
fn schedule(task: &Task) -> String {
    let Some(cron) = task.schedule.as_ref().and_then(|schedule| schedule.cron.as_ref()) else {
        return String::new();
    };
    let windows = cron.windows("UTC").unwrap();
    format!(
        "{:?}",
        (480_000..480_024).filter(|hour| windows.is_open(hour * 3600 * SECOND_NS)).collect::<Vec<i64>>()
    )
}
