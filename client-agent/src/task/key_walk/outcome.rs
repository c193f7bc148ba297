//! Takes a job file through the parser, the servers' checks and the scheduler to the node's code.

mod on_node;

use std::collections::BTreeMap;
use std::path::Path;

use model::{ClientStatus, Job};

use super::cluster::Cluster;

#[derive(Default)]
pub(super) struct Outcome {
    /// The errors of the servers or of the node; empty if the task would start.
    pub(super) refusal: String,
    /// The job's warnings and the task's events about unused keys.
    pub(super) warnings: String,
    pub(super) job: Option<Job>,
    /// What the code makes of the job. The node's facets are missing if nothing was placed.
    pub(super) facets: BTreeMap<&'static str, String>,
}

impl Outcome {
    pub(super) fn of(file: &str, cluster: &Cluster, scratch: &Path) -> Self {
        let job = match admitted(file) {
            Ok(job) => job,
            Err(refusal) => return Outcome { refusal, ..Outcome::default() },
        };
        let mut outcome = Outcome { warnings: job.warnings(false).concat(), ..Outcome::default() };
        let mut cluster = cluster.clone();
        cluster.register(job.clone());
        outcome.facets.insert("placement", placement(&cluster));
        outcome.facets.insert("plan", cluster.all_at_once.to_string());
        if let Some(alloc) = cluster.live().first() {
            on_node::add(&mut outcome, alloc, cluster.state.node(alloc.node_id).unwrap(), scratch);
        }
        cluster.report(ClientStatus::Running);
        outcome.facets.insert("rollout", rollout(cluster.clone(), job.clone()));
        let replaced = [(); 4].map(|()| (cluster.report(ClientStatus::Failed), cluster.live().len()));
        outcome.facets.insert("rescheduling", format!("{replaced:?}"));
        Outcome { job: Some(job), ..outcome }
    }
}

/// The checks that need only the job. A node in `nodes.json` need not meet the implied constraints.
fn admitted(file: &str) -> Result<Job, String> {
    let options =
        jobspec::Options { given: Vec::new(), undeclared_is_error: true, files: None, mint: &|| [0; 16] };
    let parsed = jobspec::parse("job.hcl", file, &options).map_err(|error| error.to_string())?;
    let job: api::job::Job = api::json::from_value(&parsed).map_err(|error| error.to_string())?;
    let job = job.into_model().map_err(|faults| faults.to_string())?;
    let faults = job.validate().err().unwrap_or_default();
    let refusal = [faults.lines().concat(), job.needs_consul().concat()].concat();
    if refusal.is_empty() { Ok(job) } else { Err(refusal) }
}

fn placement(cluster: &Cluster) -> String {
    let live = cluster.live();
    let placed =
        live.iter().map(|alloc| (&alloc.name, &alloc.node_name, &alloc.resources, alloc.job_version));
    format!("{:?}", placed.collect::<Vec<_>>())
}

/// The versions that run after the first step of an update which replaces every allocation.
fn rollout(mut cluster: Cluster, mut job: Job) -> String {
    for task in job.task_groups.iter_mut().flat_map(|group| &mut group.tasks) {
        task.user.push('2');
    }
    cluster.register(job);
    format!("{:?}", cluster.live().iter().map(|alloc| alloc.job_version).collect::<Vec<_>>())
}
