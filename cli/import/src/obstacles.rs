//! Finds what would keep a job from running in a cluster, and says what to do about it.

use std::collections::{BTreeMap, BTreeSet};

use api::evaluations::Metric;
use api::job::Job;
use commands::http::Whole;
use driver_options::{ConfigError, DRIVERS};
use model::job::VolumeRequest;
use serde_json::{Value, json};

use super::cluster::{Cluster, decode, text};
use super::data::JobData;
use super::{Error, Name, contents, job, volumes};

/// The namespaces and node pools that Drover has before an import.
#[derive(Default)]
pub(super) struct Places {
    pub(super) namespaces: BTreeSet<String>,
    pub(super) pools: BTreeSet<String>,
    /// The type and the name of each volume that Nomad has and Drover lacks.
    pub(super) coming: Vec<(&'static str, Name)>,
}

/// What a dry run finds out about a job.
pub(super) struct Trial {
    /// What would keep it from running.
    pub(super) obstacles: Vec<String>,
    pub(super) notes: Vec<String>,
}

/// Plans a job in Drover without changing anything.
///
/// # Errors
/// A refusal if Drover would not even register it.
pub(super) async fn of_trial(
    drover: &Cluster,
    places: &Places,
    name: &Name,
    shown: &Whole<Job>,
) -> Result<Trial, Error> {
    let (mut name, mut job) = (name.clone(), job::for_drover(shown.json(), false));
    let mut notes = without_coming_volumes(places, &name, shown, &mut job);
    // The import would create these first.
    if !places.namespaces.contains(&name.namespace) {
        // The default namespace may have another job with this id.
        name = Name {
            key: format!("{}@{}", name.key, name.namespace),
            namespace: model::id::DEFAULT_NAMESPACE.to_owned(),
        };
        (job["ID"], job["Namespace"]) = (json!(name.key), json!(name.namespace));
    }
    if !places.pools.contains(text(&shown.node_pool)) {
        job["NodePool"] = json!(model::job::defaults::ALL_NODE_POOL);
    }
    let plan = job::plan(drover, &name, &job, false).await?;
    let job = decode(&job)?;
    let own = [of_tasks(&job), of_mesh(drover, &job).await?, contents::of_job(&job)].concat();
    notes.extend(job::warnings(drover, &plan.warnings));
    Ok(Trial { obstacles: if own.is_empty() { of_plan(&plan.failed_tg_allocs) } else { own }, notes })
}

/// Takes out the volumes that the import has yet to register, for which no plan could find a node, and names them.
fn without_coming_volumes(places: &Places, name: &Name, shown: &Job, job: &mut Value) -> Vec<String> {
    let comes = |asked: &VolumeRequest| {
        places.coming.iter().any(|(kind, volume)| {
            asked.kind.as_str() == *kind
                && volume.namespace == name.namespace
                && volumes::names(asked, &volume.key)
        })
    };
    let mut notes = Vec::new();
    for (read, group) in job::groups(shown).iter().zip(job["TaskGroups"].as_array_mut().into_iter().flatten())
    {
        let mut coming = read.volumes.clone();
        coming.retain(|_, asked| comes(asked));
        if let Some(all) = group["Volumes"].as_object_mut() {
            all.retain(|name, _| !coming.contains_key(name));
        }
        let tasks = group["Tasks"].as_array_mut().into_iter().flatten();
        for mounts in tasks.filter_map(|task| task["VolumeMounts"].as_array_mut()) {
            mounts.retain(|mount| coming.keys().all(|name| mount["Volume"] != *name));
        }
        notes.extend(coming.values().map(|asked| {
            format!("its volume {:?} comes with the import, so it was planned without it", asked.source)
        }));
    }
    notes
}

/// The import cannot read Consul's intentions, so Drover's own mesh must have a default that an operator has chosen.
pub(super) async fn of_mesh(drover: &Cluster, job: &Job) -> Result<Vec<String>, Error> {
    let is_safe = !job.clone().into_model().is_ok_and(|job| job.mesh_names().next().is_some())
        || drover.get::<Value>("/v1/consul/v1/connect/ca/configuration", &[]).await?["Provider"] == "consul"
        || drover
            .find::<Value>("/v1/consul/v1/connect/intentions/exact", &[("source", "*"), ("destination", "*")])
            .await?
            .is_some();
    let advice = "it is in Consul's mesh, whose intentions Drover does not have; let Drover use that Consul, or run \
                  `drover intention copy`, or write them with `drover intention create`, with one from '*' to '*'";
    Ok(Vec::from_iter((!is_safe).then(|| advice.to_owned())))
}

/// What the servers accept and no node of Drover's can run.
pub(super) fn of_tasks(job: &Job) -> Vec<String> {
    let unknown = job::tasks(job).filter(|task| !DRIVERS.contains(&text(&task.driver)));
    let mut found = Vec::from_iter(unknown.map(|task| {
        format!(
            "task {:?}: Drover has no driver {:?}; use one of {}, or leave the job on Nomad",
            text(&task.name),
            text(&task.driver),
            DRIVERS[..DRIVERS.len() - 1].join(", ")
        )
    }));
    // The servers report a job that is invalid.
    let decoded = job.clone().into_model().ok();
    for task in decoded.iter().flat_map(|job| &job.task_groups).flat_map(|group| &group.tasks) {
        let advised =
            |why| format!("task {:?}: {why}; remove the block, or leave the job on Nomad", task.name);
        found.extend(mistakes::secrets::refusal(task).map(advised));
        let advised = |why| format!("task {:?}: {why}; remove it, or leave the job on Nomad", task.name);
        found.extend(unsupported_options(task).into_iter().map(advised));
    }
    found
}

/// Other errors would stop the task on Nomad too.
fn unsupported_options(task: &model::Task) -> Vec<ConfigError> {
    let mut errors = driver_options::check(&task.driver, &task.config).errors;
    errors.retain(|error| {
        matches!(error, ConfigError::Unknown { .. }) || error.to_string().contains("not supported")
    });
    errors
}

/// The groups that find no place in a plan or an evaluation.
pub(super) fn of_plan(failed: &Option<BTreeMap<String, Metric>>) -> Vec<String> {
    let failed = failed.iter().flatten().map(|(group, metric)| {
        let lines = commands::view::metric::lines(metric, "");
        let reasons = Vec::from_iter(lines.iter().map(|line| line.trim_start_matches("* "))).join("; ");
        let advice = if metric.lacks_drivers() {
            "enable the driver on a node"
        } else if reasons.contains("reserved port collision") {
            "if the port is that of the job's task on Nomad, set client.reserve_listening_ports = false while both run"
        } else {
            "add a node that fits"
        };
        format!("group {group:?} finds no place ({reasons}); {advice}")
    });
    failed.collect()
}

/// Adds to the reason for which Drover refuses a job what the user can do.
pub(super) fn advised(refusal: &str, needs_consul: bool) -> String {
    let advice = match needs_consul {
        true => "remove that setting, or leave the job on Nomad",
        false => {
            "change the job file, run it with `drover job run`, and then use -move; if it writes data, stop it on \
                  Nomad before you run it"
        }
    };
    format!("{refusal}; {advice}")
}

/// What a user should know before the job moves.
pub(super) fn cautions(job: &Job) -> impl Iterator<Item = &'static str> {
    let data = JobData::of(job);
    let all = [
        (
            job::is_csi_plugin(job),
            "it is a CSI plugin, which both clusters need until the jobs that use its volumes have moved",
        ),
        (
            job::groups(job)
                .iter()
                .flat_map(|group| &group.scaling)
                .any(|scaling| scaling.enabled == Some(false)),
            "a scaling policy is disabled and stays so; if the job's file enables it, `job run` that file",
        ),
        (data.has_disk(), "the data of its ephemeral_disk does not move with it"),
        (
            data.is_on_machine() && job::is_batch(job) && !job::is_on_every_node(job),
            "it writes data on its machine, which a move does not copy; see that no other node can run it",
        ),
    ];
    all.into_iter().filter_map(|(applies, caution)| applies.then_some(caution))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_port_that_nomads_task_holds_is_explained() {
        let metric = json!({"DimensionExhausted": {"network: reserved port collision main=5432": 1}});
        let told = of_plan(&Some(decode(&json!({"db": metric})).unwrap())).concat();
        assert!(told.contains("main=5432") && told.contains("reserve_listening_ports"), "{told}");
    }

    #[test]
    fn no_caution_hides_another() {
        let group = json!({
            "Scaling": {"Enabled": false}, "EphemeralDisk": {"Sticky": true}, "Tasks": [{"CSIPluginConfig": {}}],
        });
        assert_eq!(cautions(&decode(&json!({"TaskGroups": [group]})).unwrap()).count(), 3);
        assert_eq!(cautions(&decode(&json!({"TaskGroups": [{}]})).unwrap()).count(), 0);
    }
}
