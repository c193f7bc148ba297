//! Names the jobs whose allocations a drain has stopped, and for which no other node has a place.

use std::collections::BTreeSet;
use std::time::Duration;

use api::allocations::Allocation;
use api::explain::JobExplanation;
use sorting::Inserted;
use tokio::time::Instant;

use crate::console::Console;
use crate::http::{ApiClient, HttpError, path_segment};
use crate::output::visible;

/// A look reads all allocations of the node with their jobs, so it is rarer than that at the drain's status.
const LOOK_EVERY: Duration = Duration::from_secs(5);

/// A namespace, a job and one of its groups.
type Group = (String, String, String);

pub(super) struct Stranded<'a> {
    client: &'a ApiClient,
    console: Console,
    node: &'a str,
    looked: Instant,
    told: BTreeSet<Group>,
}

impl<'a> Stranded<'a> {
    pub(super) fn new(client: &'a ApiClient, console: Console, node: &'a str) -> Self {
        Stranded { client, console, node, looked: Instant::now(), told: BTreeSet::new() }
    }

    /// Names each group once while the drain goes on, because it may wait for that group until its deadline.
    pub(super) async fn tell_now_and_then(&mut self) {
        if self.looked.elapsed() >= LOOK_EVERY {
            // The look at the end reports a failure that lasts.
            let _ = self.tell().await;
            self.looked = Instant::now();
        }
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
        let left = allocs.into_iter().filter(lacks_a_successor);
        let groups = left.map(|alloc| (alloc.namespace, alloc.job_id, alloc.task_group));
        let groups: BTreeSet<Group> = groups.filter(|group| !self.told.contains(group)).inserted();
        for group in groups {
            if let Some(warning) = self.warning(&group).await? {
                self.console.error(warning);
                self.told.insert(group);
            }
        }
        Ok(())
    }

    /// `None` if the group has all that it wants.
    async fn warning(&self, (namespace, id, name): &Group) -> Result<Option<String>, HttpError> {
        let path = format!("/v1/job/{}/explain", path_segment(id));
        let job: JobExplanation = match self.client.get_typed(&path, &[("namespace", namespace)]).await {
            Err(error) if error.is_not_found() => return Ok(None),
            answer => answer?.0,
        };
        let short =
            job.groups.iter().find(|group| group.name == *name && group.alive + group.done < group.wanted);
        Ok(short.map(|group| {
            let why = visible(&group.summary);
            format!(
                "Warning: Job {id:?} in namespace {namespace:?} has no replacement for group {name:?}: {why}"
            )
        }))
    }
}

/// One plan stops an allocation and places its successor, so this does not hold for a moment in a move that goes well.
fn lacks_a_successor(alloc: &Allocation) -> bool {
    let kind = alloc.job.as_ref().and_then(|job| job.kind.as_deref());
    alloc.desired_transition.as_ref().is_some_and(|transition| transition.migrate == Some(true))
        && alloc.desired_status != model::DesiredStatus::Run
        && alloc.next_allocation.is_empty()
        && !kind.is_some_and(|kind| model::JobType::from(kind).runs_on_every_node())
}
