//! Invariants of the state. Tests check them after every command.

use std::collections::BTreeMap;
use std::fmt;

use litemap::LiteMap;
use model::id::{AllocId, JobKey};
use model::resources::fit;
use model::{Deployment, Evaluation};
use sorting::Inserted;

use crate::Rule;
use crate::state::State;
use crate::table::by_creation::{ByCreation, Created};
use crate::table::capacity::Capacity;
use crate::table::job_links::JobLinks;
use crate::table::jobs::Tally;

impl State {
    /// Checks all invariants. The error describes the violation.
    pub fn check(&self) -> Result<(), String> {
        self.check_rows()?;
        self.check_capacity()?;
        if !self.allocs.equals_recount() {
            return Err("the indexes of allocations differ from a recount".to_owned());
        }
        self.check_quotas()?;
        self.check_references()?;
        self.check_records()?;
        self.check_deployments()?;
        self.check_volumes()?;
        self.check_links()?;
        self.check_tallies()
    }

    fn check_links(&self) -> Result<(), String> {
        let mut links = JobLinks::default();
        self.jobs().for_each(|(key, job, _)| links.note(key, job, true));
        if links != *self.jobs.links {
            return Err("the indexes of dependencies and queues differ from a recount".to_owned());
        }
        Ok(())
    }

    fn check_volumes(&self) -> Result<(), String> {
        let mut nodes = crate::table::nodes::Nodes::default();
        for node in self.nodes().filter(|node| !node.volume_claims.is_empty()) {
            nodes.put(node.clone());
        }
        if self.reindexed_csi() != *self.csi || nodes.claims != self.nodes.claims {
            return Err("the indexes of claims and plugins differ from a recount".to_owned());
        }
        // What was taken over after a restore may use a volume that the backup lacks.
        let is_placed =
            |key: &&_| self.claims_on(key).any(|(alloc, _)| alloc.create_index > self.restored_index);
        let mut used =
            self.claimed_volumes().filter(is_placed).chain(self.attachments().map(|(key, ..)| key));
        match used.find(|key| self.csi_volume(key).is_none_or(|volume| volume.deleting)) {
            Some(key) => Err(format!("volume {} is in use, and is gone or being deleted", key.id)),
            None => Ok(()),
        }
    }

    /// Checks the invariants that loaded rows can violate. Loading ensures the rest: it recomputes tallies and rejects
    /// dangling references.
    pub fn check_rows(&self) -> Result<(), String> {
        self.check_overcommit()?;
        self.check_services()
    }

    /// Checks that no node is overcommitted by the allocations that should run on it. A stopping allocation holds its
    /// resources until its agent reports the end, and may overlap with its replacement.
    fn check_overcommit(&self) -> Result<(), String> {
        for node in self.nodes() {
            let wanted = self.allocs_of_node(node.id).filter(|alloc| !alloc.terminal());
            let fits = fit::all_fit(node, wanted.map(|alloc| &alloc.resources));
            fits.map_err(|dimension| format!("node {} is over-committed: {dimension}", node.id))?;
        }
        Ok(())
    }

    /// Checks the incremental capacity index against a recount.
    fn check_capacity(&self) -> Result<(), String> {
        let nodes = self.nodes().map(|node| &**node);
        let counted = Capacity::of(nodes, self.allocs().map(|alloc| &**alloc));
        if counted == self.capacity {
            Ok(())
        } else {
            Err(format!("capacity index differs: counted {counted:?}, kept {:?}", self.capacity))
        }
    }

    fn check_quotas(&self) -> Result<(), String> {
        match self.quotas("").find(|quota| self.count_quota(&quota.name) != self.quota_usage(&quota.name)) {
            Some(quota) => Err(format!("the usage of quota {} differs from a recount", quota.name)),
            None => Ok(()),
        }
    }

    fn check_deployments(&self) -> Result<(), String> {
        let mut active = self
            .deployments()
            .filter(|deployment| deployment.status.active() && self.has_rule(Rule::DeploymentsCountWhatRuns));
        match active.find(|deployment| self.recounted(deployment).is_some()) {
            Some(deployment) => {
                Err(format!("the counters of deployment {} differ from a recount", deployment.id))
            }
            None => Ok(()),
        }
    }

    fn check_references(&self) -> Result<(), String> {
        for alloc in self.allocs() {
            let key = alloc.job_key();
            if self.job_version(&key, alloc.job_create_index, alloc.job_version).is_none() {
                return Err(format!("allocation {} refers to a version of {key} that is gone", alloc.id));
            }
        }
        let runs = |id: &AllocId| self.alloc(*id).is_some_and(|before| before.occupies());
        // After a restore, an allocation also waits until its node has said whether it has begun.
        let has_reported = |node| self.node(node).is_none_or(|node| !node.owes_inventory);
        if let Some(alloc) = self.allocs().find(|alloc| {
            alloc.is_withheld() && !alloc.awaits.iter().any(runs) && has_reported(alloc.node_id)
        }) {
            return Err(format!("allocation {} waits for others that have all ended", alloc.id));
        }
        let clocked = |key: &JobKey| self.job(key).is_some_and(|job| job.has_active_schedule());
        if let Some(key) = self.jobs.launches.keys().find(|key| !clocked(key)) {
            return Err(format!("job {key} has a launch record but no active schedule"));
        }
        for (key, job, _) in self.jobs() {
            if job.has_active_schedule() && self.periodic_launch(key).is_none() {
                return Err(format!("periodic job {key} has no launch record"));
            }
            if self.job_version(key, job.create_index, job.version).is_none() {
                return Err(format!("job {key} has no row for its version {}", job.version));
            }
        }
        Ok(())
    }

    fn check_services(&self) -> Result<(), String> {
        for service in self.services() {
            if self.alloc(service.alloc_id).is_none_or(|alloc| alloc.client_status.terminal()) {
                return Err(format!("service {} belongs to an allocation that has ended", service.id));
            }
        }
        Ok(())
    }

    /// Checks that each job record lists exactly its evaluations and deployments, and that the job count is right.
    fn check_records(&self) -> Result<(), String> {
        let records = &self.jobs.records;
        let evals = records.iter().map(|(key, record)| (key, &record.evals));
        check_names("evaluation", &self.evals, evals, Evaluation::job_key)?;
        let deployments = records.iter().map(|(key, record)| (key, &record.deployments));
        check_names("deployment", &self.deployments, deployments, Deployment::job_key)?;
        let jobs = self.jobs().count();
        if jobs == self.job_count() {
            Ok(())
        } else {
            Err(format!("{jobs} jobs, counted {}", self.job_count()))
        }
    }

    fn check_tallies(&self) -> Result<(), String> {
        let mut counted: BTreeMap<_, Tally> = BTreeMap::new();
        for alloc in self.allocs() {
            let tally = counted.entry(alloc.job_key()).or_default();
            tally.allocs += 1;
            tally.allocs_live += u64::from(!alloc.terminal());
        }
        for eval in self.evals() {
            let tally = counted.entry(eval.job_key()).or_default();
            tally.evals += 1;
            tally.evals_live += u64::from(!eval.terminal());
        }
        for deployment in self.deployments() {
            counted.entry(deployment.job_key()).or_default().deployments_active +=
                u64::from(deployment.status.active());
        }
        counted.retain(|_, tally| *tally != Tally::default());
        let mut kept: BTreeMap<_, _> =
            self.jobs.records.iter().map(|(key, record)| (key.clone(), record.tally)).inserted();
        kept.retain(|_, tally| *tally != Tally::default());
        if counted == kept {
            Ok(())
        } else {
            Err(format!("tallies differ: counted {counted:?}, kept {kept:?}"))
        }
    }
}

/// Checks that every row of a table is listed in its own job's record and in no other.
fn check_names<'a, T: Created<Id: fmt::Display>>(
    what: &str,
    table: &ByCreation<T>,
    records: impl Iterator<Item = (&'a JobKey, &'a LiteMap<T::Id, u64>)>,
    job_key: impl Fn(&T) -> JobKey,
) -> Result<(), String> {
    let mut named = 0;
    for (key, names) in records {
        let own = |id, created| table.at(created, id).is_some_and(|row| job_key(row) == *key);
        if let Some((id, _)) = names.iter().find(|(id, created)| !own(**id, **created)) {
            return Err(format!("the record of {key} lists {what} {id}, which does not belong to it"));
        }
        named += names.len();
    }
    let (all, by_id) = (table.all().count(), table.all_by_id().count());
    if (named, by_id) == (all, all) {
        Ok(())
    } else {
        Err(format!("{all} rows of {what}, {by_id} by id, {named} named by records"))
    }
}
