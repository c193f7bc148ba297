//! Finds the machines of a job with a static port in both clusters, before anything stops.

use api::allocations::AllocStub;
use api::job::Job;
use commands::http::Whole;
use serde_json::Value;

use super::Handover;
use crate::cluster::{Cluster, decode, text};
use crate::job::{self, Submission};
use crate::remains::allocations;
use crate::slots::{self, Slot};
use crate::{Error, obstacles, partial, volumes};

impl Handover<'_> {
    /// The slots of a job that moves one machine at a time. There are none if it moves as a whole.
    ///
    /// # Errors
    /// The new cluster cannot take one of them, and the user has not accepted an outage.
    pub(crate) async fn slots(&self, wanted: &Submission) -> Result<Vec<Slot>, Error> {
        let Some(old) = self.running.filter(|_| !self.rules.stop_first) else { return Ok(Vec::new()) };
        let mut allocs = allocations(self.from, self.name, old).await?;
        if !slots::can_take_turns(old, &allocs)
            || !volumes::attached(self.from, self.name, old).await?.is_empty()
        {
            return Ok(Vec::new());
        }
        let groups = slots::exclusive_groups(old);
        allocs.retain(|alloc| {
            slots::is_live(alloc) && groups.iter().any(|group| text(&group.name) == alloc.task_group)
        });
        match self.planned_slots(old, wanted, &allocs).await {
            Err(Error::Unfit(why)) => {
                let loss = format!("it cannot move one machine at a time, because {why}");
                self.refuse_unless_forced(&loss, "-stop-first stops it on all machines at once")?;
                Ok(Vec::new())
            }
            planned => planned,
        }
    }

    async fn planned_slots(
        &self,
        old: &Whole<Job>,
        wanted: &Submission,
        allocs: &[AllocStub],
    ) -> Result<Vec<Slot>, Error> {
        let to = self.to.name;
        let names =
            |job: &Job| Vec::from_iter(slots::exclusive_groups(job).iter().map(|group| group.name.clone()));
        if names(old) != names(&wanted.job) || !slots::can_take_turns(&wanted.job, allocs) {
            return Err(Error::Unfit(format!("its version for {to} has other groups, ports or volumes")));
        }
        // A partial version would replace the allocations of an earlier one, on the machines that are to keep serving.
        if allocs.iter().any(|alloc| Some(alloc.job_version) != old.version) {
            return Err(Error::Unfit("an earlier version still runs".to_owned()));
        }
        let mut nodes: Vec<Value> = self.to.list("/v1/nodes", &[]).await?;
        nodes.retain(|node| node["Status"] == "ready");
        let mut all = Vec::new();
        for alloc in allocs {
            let (own, other) =
                (alloc.node_id.as_str().to_owned(), self.node_beside(alloc, &mut nodes).await?);
            let (nomad, drover) = if to == "Drover" { (own, other) } else { (other, own) };
            all.push(Slot { group: alloc.task_group.clone(), nomad, drover });
        }
        self.check_can_give_up(old, &all).await?;
        let bound = partial::of(&wanted.job, to, &all, &all);
        let plan = job::plan(self.to, self.name, &bound, self.rules.policy_override).await?;
        let updates = plan.annotations.iter().flat_map(|all| all.desired_tg_updates.iter());
        let placed = Vec::from_iter(updates.map(|(group, updates)| (group, updates.place)));
        let is_short = |slot: &&Slot| {
            let count = all.iter().filter(|other| other.group == slot.group).count() as u64;
            !placed.iter().any(|(group, placed)| **group == slot.group && *placed >= count)
        };
        let short = all.iter().find(is_short).map(|slot| format!("group {:?} would get fewer", slot.group));
        match obstacles::of_plan(&plan.failed_tg_allocs).into_iter().chain(short).next() {
            Some(why) => Err(Error::Unfit(format!("{to} cannot run it on the same machines: {why}"))),
            None => Ok(all),
        }
    }

    /// The old cluster must keep the other machines serving, and be able to take one back.
    async fn check_can_give_up(&self, old: &Whole<Job>, all: &[Slot]) -> Result<(), Error> {
        let from = self.from.name;
        let mut nodes: Vec<Value> = self.from.list("/v1/nodes", &[]).await?;
        nodes.retain(|node| all.iter().any(|slot| node["ID"] == slot.node_in(from)));
        if let Some(node) = nodes.iter().find(|node| node["SchedulingEligibility"] == "ineligible") {
            return Err(Error::Unfit(format!("the node {} is not eligible on {from}", node["Name"])));
        }
        let bound = partial::of(&decode(&job::portable(old.json(), false))?, from, all, all);
        let plan = job::plan(self.from, self.name, &bound, self.rules.policy_override).await?;
        let mut updates = plan.annotations.iter().flat_map(|all| all.desired_tg_updates.iter());
        match updates.find(|(_, updates)| updates.destructive_update > 0) {
            Some((group, _)) => Err(Error::Unfit(format!(
                "any new version would restart group {group:?} on {from}; run its file there once more"
            ))),
            None => Ok(()),
        }
    }

    /// The id of the new cluster's node on the allocation's machine: the one with the same name, or else host name.
    async fn node_beside(&self, alloc: &AllocStub, nodes: &mut [Value]) -> Result<String, Error> {
        if let Some(id) = only(nodes, |node| node["Name"] == alloc.node_name) {
            return Ok(id);
        }
        for node in nodes.iter_mut().filter(|node| host_name(node).is_null()) {
            *node = read_node(self.to, node["ID"].as_str().unwrap_or_default()).await?;
        }
        let own = read_node(self.from, alloc.node_id.as_str()).await?;
        only(nodes, |node| host_name(node) == host_name(&own)).ok_or_else(|| {
            Error::Unfit(format!(
                "{} does not have exactly one ready node with the name or the host name of {:?}",
                self.to.name, alloc.node_name
            ))
        })
    }
}

fn only(nodes: &[Value], matches: impl Fn(&Value) -> bool) -> Option<String> {
    let mut found = nodes.iter().filter(|node| matches(node));
    found.next().filter(|_| found.next().is_none())?["ID"].as_str().map(str::to_owned)
}

fn host_name(node: &Value) -> &Value {
    &node["Attributes"]["unique.hostname"]
}

async fn read_node(cluster: &Cluster, id: &str) -> Result<Value, Error> {
    cluster.get(&format!("/v1/node/{id}"), &[]).await
}
