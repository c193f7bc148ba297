//! Names the jobs that a drain would stop, has stopped or has to leave, and for which no other node has a place, and
//! the data that it leaves behind.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use api::allocations::Allocation;
use api::explain::JobExplanation;
use api::whatif::{Move, Unplaced, WhatIf};
use model::shell::drover;
use sorting::Inserted;
use tokio::time::Instant;

use crate::console::Console;
use crate::http::{ApiClient, HttpError, path_segment};
use crate::output::visible;

/// A look reads all allocations of the node with their jobs, so it is rarer than that at the drain's status.
const LOOK_EVERY: Duration = Duration::from_secs(5);

/// A namespace, a job and one of its groups.
type Group = (String, String, String);

/// Names the groups that would find no other node or would leave data behind, before the drain begins. Returns whether there
/// are any.
pub(crate) async fn foretell(
    client: &ApiClient,
    console: Console,
    node: &str,
    is_unprotected: impl Fn(&String) -> bool,
) -> bool {
    let answer =
        client.put::<_, WhatIf>("/v1/operator/whatif", &[], &serde_json::json!({ "Drain": node })).await;
    let outlook = match answer {
        Ok((outlook, _)) => outlook,
        // Nomad has no such route.
        Err(error) if error.is_not_found() => return false,
        Err(error) => {
            console.error(format!("Cannot tell beforehand what the drain would strand: {error}"));
            return false;
        }
    };
    // The warning about its data says all about a member that stays for that data.
    let stays = |one: &Move| one.pinned_by.is_some() && !is_unprotected(&one.job_id);
    let stopped = outlook.moves.iter().filter(|one| one.from == node && one.to.is_empty() && !stays(one));
    let stopped: BTreeSet<_> = stopped.map(|one| (&one.namespace, &one.job_id, &one.group)).inserted();
    for Unplaced { namespace, job_id, group, .. } in &outlook.unplaced {
        if stopped.contains(&(namespace, job_id, group)) {
            let unless = if is_unprotected(job_id) { "" } else { " unless it is protected" };
            console.error(format!(
                "Warning: No other node can run group {group:?} of job {job_id:?} in namespace {namespace:?}. The drain \
                 stops it{unless}"
            ));
        }
    }
    let mut told = BTreeSet::new();
    for one in outlook.moves.iter().filter(|one| one.from == node) {
        if let Some(warning) = data_warning(one, is_unprotected(&one.job_id))
            && told.insert((&one.namespace, &one.job_id, &one.group, &one.pinned_by))
        {
            console.error(format!("Warning: {}", visible(&warning)));
        }
    }
    if outlook.hidden_unplaced > 0 {
        console.error(format!(
            "Warning: Allocations of jobs that this token cannot read would lack a node: {}",
            outlook.hidden_unplaced
        ));
    }
    let is_stranded = |one: &Unplaced| stopped.contains(&(&one.namespace, &one.job_id, &one.group));
    outlook.unplaced.iter().any(is_stranded) || !told.is_empty() || outlook.hidden_unplaced > 0
}

fn data_warning(one: &Move, is_unprotected: bool) -> Option<String> {
    let Move { name, namespace, job_id, group, .. } = one;
    let data = one.left_behind.as_ref()?.join(", ");
    Some(match one.pinned_by.as_ref().filter(|_| !is_unprotected) {
        Some(claim) => format!(
            "{name} is protected, and stays on this node with its {data}. `{}` lets it move without that data",
            drover("volume claim delete").flag("-namespace=", namespace).argument(format_args!("{claim:.8}"))
        ),
        None => format!(
            "If group {group:?} of job {job_id:?} in namespace {namespace:?} moves, this data stays behind: {data}"
        ),
    })
}

pub(super) struct Stranded<'a> {
    client: &'a ApiClient,
    console: Console,
    node: &'a str,
    looked: Instant,
    told: BTreeSet<Group>,
    /// When [`Stranded::only_protected_left`] looks next. `None` once it has found that.
    next_look: Option<Instant>,
}

impl<'a> Stranded<'a> {
    pub(super) fn new(client: &'a ApiClient, console: Console, node: &'a str) -> Self {
        Stranded {
            client,
            console,
            node,
            looked: Instant::now(),
            told: BTreeSet::new(),
            next_look: Some(Instant::now()),
        }
    }

    /// Names each group once while the drain goes on, because it may wait for that group until its deadline.
    pub(super) async fn tell_now_and_then(&mut self) {
        if self.looked.elapsed() >= LOOK_EVERY {
            // The look at the end reports a failure that lasts.
            let _ = self.tell().await;
            self.looked = Instant::now();
        }
    }

    /// The names of the protected allocations, once, when the drain waits for nothing else and their groups can do without
    /// them. It looks more often if the caller `is_waiting` for that.
    pub(super) async fn only_protected_left(&mut self, is_waiting: bool) -> Option<String> {
        self.next_look.filter(|at| *at <= Instant::now())?;
        let names = self.protected_left().await.ok().flatten();
        let pause = if is_waiting { LOOK_EVERY / 5 } else { LOOK_EVERY };
        self.next_look = names.is_none().then(|| Instant::now() + pause);
        names
    }

    async fn protected_left(&self) -> Result<Option<String>, HttpError> {
        let path = format!("/v1/node/{}/allocations", self.node);
        let (mut left, _) = self.client.get_typed::<Vec<Allocation>>(&path, &[]).await?;
        left.retain(|alloc| {
            !alloc.client_status.known().is_some_and(model::ClientStatus::terminal)
                && alloc.job.as_ref().is_none_or(|job| job.kind.as_deref() != Some("system"))
        });
        let mut names = Vec::new();
        for alloc in &left {
            let path = format!("/v1/job/{}/explain", path_segment(&alloc.job_id));
            let job: JobExplanation =
                self.client.get_typed(&path, &[("namespace", &alloc.namespace)]).await?.0;
            if !job.kept_by_drain.contains(&alloc.id) {
                return Ok(None);
            }
            names.push(alloc.name.as_str());
        }
        Ok((!names.is_empty()).then(|| names.join(", ")))
    }

    /// Names all groups that are still short.
    pub(super) async fn tell_at_the_end(mut self) {
        self.told.clear();
        if let Err(error) = self.tell().await {
            self.console.error(format!("Cannot tell whether all allocations were replaced: {error}"));
        }
    }

    async fn tell(&mut self) -> Result<(), HttpError> {
        let path = format!("/v1/node/{}/allocations", self.node);
        let (allocs, _) = self.client.get_typed::<Vec<Allocation>>(&path, &[]).await?;
        for alloc in allocs
            .iter()
            .filter(|alloc| is_protected(alloc) && alloc.client_status == model::ClientStatus::Running)
        {
            let is_batch = alloc
                .job
                .as_ref()
                .and_then(|job| job.kind.as_deref())
                .is_some_and(|kind| model::JobType::from(kind).runs_to_completion());
            if is_batch
                && self.told.insert((alloc.namespace.clone(), alloc.job_id.clone(), alloc.task_group.clone()))
            {
                self.console.error(format!(
                    "Warning: {} is protected, so a drain waits for its end, also past the deadline.",
                    visible(&alloc.name)
                ));
            }
        }
        // Each group with whether the drain has stopped it. The others matter only if the drain waits for them.
        let mut groups = BTreeMap::<Group, bool>::new();
        for alloc in allocs.iter().filter(|alloc| lacks_a_successor(alloc) || is_running_service(alloc)) {
            let group = (alloc.namespace.clone(), alloc.job_id.clone(), alloc.task_group.clone());
            *groups.entry(group).or_default() |= lacks_a_successor(alloc);
        }
        groups.retain(|group, _| !self.told.contains(group));
        for (group, is_stopped) in groups {
            if let Some(warning) = self.warning(&group, &allocs[0].node_name, is_stopped).await? {
                self.console.error(warning);
                self.told.insert(group);
            }
        }
        Ok(())
    }

    /// `None` if the drain of `node` does not wait for the group, and has left it all that it wants.
    async fn warning(
        &self,
        (namespace, id, name): &Group,
        node: &str,
        is_stopped: bool,
    ) -> Result<Option<String>, HttpError> {
        let path = format!("/v1/job/{}/explain", path_segment(id));
        let job: JobExplanation = match self.client.get_typed(&path, &[("namespace", namespace)]).await {
            Err(error) if error.is_not_found() => return Ok(None),
            answer => answer?.0,
        };
        let about_node = [format!("The drain of {node} "), format!(" runs on {node} until ")];
        let waits = job.notices.iter().find(|notice| {
            notice.outlook == api::explain::Outlook::Attention
                && about_node.iter().any(|words| notice.text.contains(words))
        });
        if let Some(notice) = waits {
            return Ok(Some(format!("Warning: {}", visible(&notice.text))));
        }
        let short = job
            .groups
            .iter()
            .find(|group| is_stopped && group.name == *name && group.alive + group.done < group.wanted);
        Ok(short.map(|group| {
            let why = visible(&group.summary);
            format!(
                "Warning: Job {id:?} in namespace {namespace:?} has no replacement for group {name:?}: {why}"
            )
        }))
    }
}

fn is_running_service(alloc: &Allocation) -> bool {
    alloc.desired_status == model::DesiredStatus::Run
        && alloc.client_status == model::ClientStatus::Running
        && alloc.job.as_ref().is_some_and(|job| job.kind.as_deref() == Some("service"))
}

/// One plan stops an allocation and places its successor, so this does not hold for a moment in a move that goes well.
fn lacks_a_successor(alloc: &Allocation) -> bool {
    let kind = alloc.job.as_ref().and_then(|job| job.kind.as_deref());
    alloc.desired_transition.as_ref().is_some_and(|transition| transition.migrate == Some(true))
        && alloc.desired_status != model::DesiredStatus::Run
        && alloc.next_allocation.is_empty()
        && !kind.is_some_and(|kind| model::JobType::from(kind).runs_on_every_node())
}

fn is_protected(alloc: &Allocation) -> bool {
    let mut groups = alloc.job.iter().flat_map(|job| job.task_groups.iter().flatten());
    alloc.desired_status == model::DesiredStatus::Run
        && groups.any(|group| group.protected == Some(true) && group.name.as_ref() == Some(&alloc.task_group))
}
