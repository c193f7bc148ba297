//! Says whether an allocation that should run does its work, whatever the cause.

use model::condition::ConditionKind;
use model::job::CACHE_KEY;
use model::shell::drover;
use model::{Allocation, ClientStatus, EventKind, TaskEvent, TaskRunState, TaskState};
use state::State;

use super::checks::{FailingCheck, failing_checks, is_judged_by_checks};
use super::handover::former_writer_wait;
use super::wording::quoted;

const PROXIES_SHOWN: usize = 3;
const SENTENCES_OF_PROXY: usize = 6;

pub(crate) enum Defect<'a> {
    /// It has not begun, has ended or cannot be reached.
    Absent,
    /// This task does not run, and holds up the allocation.
    Task(&'a str, &'a TaskState),
    /// The driver of this task is off or does not answer.
    Unseen(&'a model::Task),
    /// Its ports are on an address that its node no longer has.
    Address(&'a str),
    Check(FailingCheck<'a>),
}

impl<'a> Defect<'a> {
    /// `None` if it works, or if its schedule has paused it.
    pub(crate) fn of(state: &'a State, alloc: &'a Allocation) -> Option<Defect<'a>> {
        let Some(node) = state.node(alloc.node_id) else { return Some(Defect::Absent) };
        if alloc.terminal() || node.is_unreachable() || alloc.client_status == ClientStatus::Unknown {
            return Some(Defect::Absent);
        }
        if alloc.task_states.values().any(is_paused) {
            return None;
        }
        if let Some(task) = unseen_task(node, alloc) {
            return Some(Defect::Unseen(task));
        }
        if let Some((name, task)) = idle_task(alloc) {
            return Some(Defect::Task(name, task));
        }
        if alloc.client_status != ClientStatus::Running {
            return Some(Defect::Absent);
        }
        let address = lost_address(node, alloc).map(Defect::Address);
        if address.is_some() || !is_judged_by_checks(alloc) {
            return address;
        }
        failing_checks(state, alloc).into_iter().next().map(Defect::Check)
    }

    pub(super) fn kind(&self) -> ConditionKind {
        match self {
            Defect::Task(_, task) if awaits_template(task) => ConditionKind::CannotStart,
            Defect::Absent | Defect::Task(..) => ConditionKind::NotRunning,
            Defect::Unseen(_) => ConditionKind::Unknown,
            Defect::Address(_) => ConditionKind::AddressChanged,
            Defect::Check(_) => ConditionKind::Unhealthy,
        }
    }

    /// Whole sentences.
    pub(super) fn reason(&self, state: &State, alloc: &Allocation) -> String {
        let who = format!("{} on {}", alloc.name, alloc.node_name);
        if let Some(node) = state
            .node(alloc.node_id)
            .filter(|node| node.holds_back(alloc) && alloc.client_status == ClientStatus::Pending)
        {
            return format!("{who} waits for its node. {}", node.admission_advice());
        }
        if let Some(wait) = former_writer_wait(state, alloc) {
            return format!("{who} {wait}.");
        }
        match self {
            Defect::Absent if alloc.is_held() => super::maintenance::held(alloc),
            Defect::Absent if alloc.client_status == ClientStatus::Lost => {
                format!("{who} was lost, and has no replacement yet.")
            }
            Defect::Absent if alloc.terminal() => format!("{who} has ended, and has no replacement yet."),
            Defect::Absent if alloc.client_status != ClientStatus::Pending => {
                format!("{who} cannot be reached.")
            }
            Defect::Absent => match alloc.awaits.first().and_then(|id| state.alloc(*id)) {
                Some(before) => {
                    let waiting = before.task_states.iter().find(|(_, task)| awaits_template(task));
                    let waiting = waiting.map(|(name, task)| Defect::Task(name, task));
                    let cause = waiting
                        .or_else(|| unseen_task(state.node(before.node_id)?, before).map(Defect::Unseen))
                        .map(|defect| format!(" {}", defect.reason(state, before)));
                    format!(
                        "{who} starts when its predecessor on {} has ended.{}",
                        before.node_name,
                        cause.unwrap_or_default()
                    )
                }
                None => format!("{who} has not started."),
            },
            Defect::Task(name, task) => {
                let what = match task.state {
                    _ if awaits_template(task) => "waits for the data of a template",
                    TaskRunState::Running => "has to end before the others start",
                    _ => "does not run",
                };
                let last = awaited_data(task).or(task.events.last());
                let last = last.map(|event| format!(" {}.", quoted(&event.display_message)));
                format!("Task {name} of {who} {what}.{}", last.unwrap_or_default())
            }
            Defect::Unseen(task) => format!(
                "It is unknown whether task {} of {who} runs, because its driver {} is off or does not answer. It keeps \
                 its resources until the driver is back.",
                task.name, task.driver
            ),
            Defect::Address(address) => format!(
                "{who} has its ports on {address}, which the node no longer has. `{}` replaces it.",
                drover("alloc stop").namespace(&alloc.namespace).argument(alloc.id.short())
            ),
            Defect::Check(check) => format!("{who} {}.", check.phrase()),
        }
    }
}

/// How many checks that count in a deployment a running allocation does not pass.
pub fn failing_check_count(state: &State, alloc: &Allocation) -> usize {
    let count = failing_checks(state, alloc).len();
    if count > 0 && matches!(Defect::of(state, alloc), Some(Defect::Check(_))) { count } else { 0 }
}

/// Says that a running task could not start again, because data of a template is gone.
pub(super) fn missing_data(alloc: &Allocation) -> Option<String> {
    let mut running = alloc.task_states.iter().filter(|(_, task)| task.state == TaskRunState::Running);
    let (task, event) = running.find_map(|(name, task)| Some((name, task.missing_data()?)))?;
    let (name, node, missing) = (&alloc.name, &alloc.node_name, quoted(&event.display_message));
    Some(format!(
        "Task {task} of {name} on {node} runs, but lacks the data of a template for its next start. {missing}."
    ))
}

/// Says which calls keep failing, in the words of one allocation for each proxy of a job.
pub(super) fn failing_upstreams<'a>(allocs: impl Iterator<Item = &'a Allocation>) -> Option<String> {
    let (mut proxies, mut sentences) = (Vec::new(), Vec::new());
    for alloc in allocs {
        for (name, task) in alloc.task_states.iter().filter(|(_, task)| task.state == TaskRunState::Running) {
            if let Some(event) = task.failing_upstreams()
                && proxies.len() < PROXIES_SHOWN
                && !proxies.contains(&name)
            {
                proxies.push(name);
                // One limit for the whole message would cut off the names of the later upstreams.
                sentences.extend(event.display_message.splitn(SENTENCES_OF_PROXY, ". ").map(quoted));
                sentences.push(format!("The proxy of {} on {} reports this", alloc.name, alloc.node_name));
            }
        }
    }
    (!sentences.is_empty()).then(|| sentences.join(". ") + ".")
}

/// Says that an allocation runs on empty directories, because its disk could not be migrated.
pub(super) fn lost_disk(alloc: &Allocation) -> Option<String> {
    let mut running = alloc.task_states.values().filter(|task| task.state == TaskRunState::Running);
    let why = quoted(&running.find_map(|task| task.lost_disk())?.display_message);
    let (name, node) = (&alloc.name, &alloc.node_name);
    let restart = drover("alloc restart").namespace(&alloc.namespace).argument(alloc.id.short());
    Some(format!(
        "{name} on {node} runs without the data of its predecessor. {why}. Restore the files if you need them; \
         `{restart}` then clears this."
    ))
}

/// Says where a task of the allocation has files that go with it.
pub(super) fn unkept_files(alloc: &Allocation) -> Option<String> {
    let (task, state) = alloc.task_states.iter().find(|(_, task)| task.unkept_paths().next().is_some())?;
    let paths = Vec::from_iter(state.unkept_paths());
    Some(format!(
        "Task {task:?} of {} on {} has files in {}. Its image declares that as a VOLUME and the job mounts nothing \
         there, so the next update loses them. Add a volume_mount at that path to keep them. If they are scratch, add \
         `meta {{ {CACHE_KEY} = {:?} }}` to the group.",
        alloc.name,
        alloc.node_name,
        quoted(&paths.join(" and ")),
        quoted(&paths.join(",")),
    ))
}

/// An address of the allocation's ports that its node does not have.
pub(super) fn lost_address<'a>(node: &model::Node, alloc: &'a Allocation) -> Option<&'a str> {
    let networks = &node.resources.networks;
    let mut addresses = alloc.resources.ports.iter().map(|port| port.host_ip.as_str());
    addresses.find(|address| !address.is_empty() && networks.iter().all(|network| network.ip != *address))
}

/// A task that ran when its driver last answered.
pub(super) fn unseen_task<'a>(node: &model::Node, alloc: &'a Allocation) -> Option<&'a model::Task> {
    let ran = |name| alloc.task_states.get(name).is_some_and(|task| task.state == TaskRunState::Running);
    alloc.group()?.tasks.iter().find(|task| {
        task.needed_driver().is_some_and(|driver| !node.driver_healthy(driver)) && ran(&task.name)
    })
}

/// A main task or a sidecar that does not run, or the prestart task that it waits for.
fn idle_task(alloc: &Allocation) -> Option<(&str, &TaskState)> {
    let tasks =
        alloc.group()?.tasks.iter().filter_map(|task| Some((task, alloc.task_states.get(&task.name)?)));
    let is_lasting = |task: &model::Task| task.lifecycle.as_ref().is_none_or(|lifecycle| lifecycle.sidecar);
    // A node may report the allocation's own end much later, as when a volume cannot be unmounted.
    let is_over =
        !alloc.job.kind.runs_to_completion() && tasks.clone().all(|(_, own)| own.state == TaskRunState::Dead);
    let is_idle = |own: &TaskState| {
        own.state == TaskRunState::Pending && !own.is_between_runs() || own.failed || is_over
    };
    let idle = tasks.clone().find(|(task, own)| is_lasting(task) && is_idle(own))?;
    let waiting = tasks.clone().find(|(_, own)| awaits_template(own));
    let first = tasks.clone().find(|(task, own)| {
        let is_prestart = task
            .lifecycle
            .as_ref()
            .is_some_and(|lifecycle| lifecycle.hook == model::job::LifecycleHook::Prestart);
        is_prestart && (is_idle(own) || !is_lasting(task) && own.state == TaskRunState::Running)
    });
    let (task, own) = waiting.or(first).unwrap_or(idle);
    Some((&task.name, own))
}

fn awaits_template(task: &TaskState) -> bool {
    awaited_data(task).is_some()
}

/// The event that names the data without which the task cannot start.
fn awaited_data(task: &TaskState) -> Option<&TaskEvent> {
    // The other events of this kind tell of the turns of a rolling restart, which pass whatever the task waits for.
    let last = task.events.iter().rfind(|event| {
        event.kind != EventKind::Template || event.display_message.starts_with(TaskEvent::MISSING)
    });
    last.filter(|event| task.state == TaskRunState::Pending && event.kind == EventKind::Template)
}

fn is_paused(task: &TaskState) -> bool {
    let last =
        task.events.iter().rfind(|event| matches!(event.kind, EventKind::Pausing | EventKind::Running));
    last.is_some_and(|event| event.kind == EventKind::Pausing)
}
