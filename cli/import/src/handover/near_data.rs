//! The steps of a move that start a service on the machines that have its data.
//!
//! Neither cluster takes a node with a registration. So a first version has constraints, and the real one updates its
//! allocations in place once they are healthy.

use api::jobs::RegisterResponse;
use serde_json::Value;
use tokio_util::sync::CancellationToken;

use super::Handover;
use crate::Error;
use crate::cluster::{Cluster, decode};
use crate::data::JobData;
use crate::homes::{HOST_NAME, Home};
use crate::job::{self, Submission};
use crate::remains::allocations;

impl Handover<'_> {
    /// The homes to which the job has to be bound in `cluster`, because it could also start elsewhere.
    ///
    /// # Errors
    /// A group cannot run where its data is, and the user has not given `-force`.
    pub(crate) async fn homes_in(&self, cluster: &Cluster, wanted: &Submission) -> Result<Vec<Home>, Error> {
        let data = JobData::of(&wanted.job);
        if !data.is_on_machine() || job::is_batch(&wanted.job) || job::is_on_every_node(&wanted.job) {
            return Ok(Vec::new());
        }
        let mut homes = Vec::new();
        for home in data.homes(&allocations(self.from, self.name, &wanted.job).await?) {
            if home.machines.len() == 1 && !self.fits(cluster, wanted, &home, Home::avoid).await? {
                continue;
            }
            if self.fits(cluster, wanted, &home, Home::bind).await? {
                homes.push(home);
            } else if let Some(home) = self.by_host_name(cluster, &home).await
                && self.fits(cluster, wanted, &home, Home::bind).await?
            {
                homes.push(home);
            } else {
                self.leave_behind(cluster, &home)?;
            }
        }
        Ok(homes)
    }

    /// Like [`Submission::register`], but the allocations are bound to their homes until [`Self::settle_in`].
    pub(super) async fn register_in(
        &self,
        cluster: &Cluster,
        wanted: &Submission,
        homes: &[Home],
        index: Option<u64>,
    ) -> Result<RegisterResponse, Error> {
        if homes.is_empty() {
            return wanted.register(cluster, self.name, index, self.rules.policy_override).await;
        }
        let mut bound = wanted.job.json().clone();
        for home in homes {
            self.say(&format!("placing group {:?} on {}, with its {}", home.group, home.names(), home.data));
            home.bind(&mut bound);
        }
        let bound = Submission { job: decode(&bound)?, source: Value::Null };
        bound.register(cluster, self.name, index, self.rules.policy_override).await
    }

    /// Waits until the version of [`Self::register_in`] is healthy, and only then removes its constraints.
    ///
    /// Without them, an allocation that fails to start could be replaced on a machine without the data. And Nomad's
    /// node does not find an allocation healthy if it is updated between its task's start and the report of that start.
    pub(super) async fn settle_in(
        &self,
        cluster: &Cluster,
        wanted: &Submission,
        homes: &[Home],
        registered: &RegisterResponse,
        interrupt: Option<&CancellationToken>,
    ) -> Result<(), Error> {
        self.healthy(cluster, registered, interrupt).await?;
        if homes.is_empty() {
            return Ok(());
        }
        self.say("it runs with its data; removing the constraints that placed it there");
        let index = Some(registered.job_modify_index);
        let unbound = wanted.register(cluster, self.name, index, self.rules.policy_override).await?;
        self.healthy(cluster, &unbound, interrupt).await
    }

    async fn fits(
        &self,
        cluster: &Cluster,
        wanted: &Submission,
        home: &Home,
        change: fn(&Home, &mut Value),
    ) -> Result<bool, Error> {
        let mut job = wanted.job.json().clone();
        change(home, &mut job);
        let plan = job::plan(cluster, self.name, &job, self.rules.policy_override).await?;
        Ok(plan.failed_tg_allocs.is_none_or(|failed| !failed.contains_key(&home.group)))
    }

    /// The two agents of a machine may have different names. `None` if they have not, or a cluster shows no nodes.
    async fn by_host_name(&self, cluster: &Cluster, home: &Home) -> Option<Home> {
        let nodes: Vec<Value> = cluster.list("/v1/nodes", &[]).await.ok()?;
        if home.machines.values().all(|name| nodes.iter().any(|node| node["Name"] == *name)) {
            return None;
        }
        let mut home = Home { attribute: HOST_NAME, ..home.clone() };
        for (id, name) in &mut home.machines {
            let node: Value = self.from.get(&format!("/v1/node/{id}"), &[]).await.ok()?;
            node["Attributes"]["unique.hostname"].as_str()?.clone_into(name);
        }
        Some(home)
    }

    fn leave_behind(&self, cluster: &Cluster, home: &Home) -> Result<(), Error> {
        let loss = format!(
            "{} cannot run group {:?} on {}, so its {} would stay behind",
            cluster.name,
            home.group,
            home.names(),
            home.data
        );
        self.refuse_unless_forced(
            &loss,
            "run an agent with enough capacity there, or give -force if other machines have that data too",
        )
    }
}
