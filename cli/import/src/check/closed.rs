//! Finds the jobs that rely on what Nomad and Drover 0.6.0 leave open, and this release closes. Pure.

mod variables;

use std::collections::{BTreeMap, BTreeSet};

use model::shell::drover;
use serde_json::Value;

use super::dependents::{add_text, each};
use super::string;
use super::verdict::{Finding, Verdict};
use crate::Name;

const METADATA: [&str; 4] =
    ["169.254.169.254", "metadata.google.internal", "fd00:ec2::254", "100.100.100.200"];
/// The options of a `podman` task that need `allow_privileged` if they say `host`.
const MODES: [&str; 4] = ["ipc_mode", "pid_mode", "userns", "uts_mode"];
/// A job evicts only work whose priority is lower by this much.
const PRIORITY_GAP: i64 = 10;

/// What decides whether one team may evict another's work.
#[derive(Default)]
pub(super) struct Evictions {
    /// `PreemptionConfig` of the scheduler's configuration; null in a cluster without ACLs.
    pub(super) config: Value,
}

/// What the findings about several jobs need of each.
pub(super) struct Outline {
    name: Name,
    kind: String,
    priority: i64,
    services: BTreeSet<String>,
    /// The services that it seems to look up in DNS, without a namespace.
    looks_up: BTreeSet<String>,
    /// The images of its containers, and whether each comes from an archive.
    images: Vec<(String, bool)>,
}

/// Judges a job by itself.
pub(super) fn of_job(name: &Name, job: &Value, has_acls: bool) -> (Vec<Finding>, Outline) {
    let mut text = String::new();
    add_text(&mut text, job, false);
    let text = text.to_lowercase();
    let mut found = Vec::new();
    for group in each(&job["TaskGroups"]) {
        found.extend(unpublished_mesh_ports(group));
        found.extend(each(&group["Tasks"]).flat_map(|task| of_task(group, task)));
    }
    if has_acls && text.contains("/v1/metrics") {
        found.push(Finding::differs(
            "it seems to read the agents' metrics, which name jobs only to a token that may read them; give it such a token, \
             or set telemetry.public_job_metrics on the agents"
                .to_owned(),
        ));
    }
    let tasks = || each(&job["TaskGroups"]).flat_map(|group| each(&group["Tasks"]));
    let services = each(&job["TaskGroups"]).chain(tasks()).flat_map(|owner| each(&owner["Services"]));
    let image = |task: &Value| {
        Some((task["Config"]["image"].as_str()?.to_owned(), task["Config"]["load"].is_string()))
    };
    let outline = Outline {
        name: name.clone(),
        kind: string(&job["Type"]).to_owned(),
        priority: job["Priority"].as_i64().unwrap_or_default(),
        services: BTreeSet::from_iter(services.map(|service| string(&service["Name"]).to_lowercase())),
        looks_up: BTreeSet::from_iter(dns_names(&text)),
        images: tasks().filter_map(image).collect(),
    };
    (found, outline)
}

/// Judges the jobs beside each other.
pub(super) fn of_jobs(jobs: &[Outline], evictions: &Evictions, verdict: &mut Verdict) {
    let (mut owners, mut lowest) = (BTreeMap::<&str, BTreeSet<&str>>::new(), BTreeMap::<&str, i64>::new());
    for job in jobs {
        let namespace = job.name.namespace.as_str();
        for service in &job.services {
            owners.entry(service).or_default().insert(namespace);
        }
        lowest.entry(namespace).and_modify(|low| *low = job.priority.min(*low)).or_insert(job.priority);
    }
    let loaded = BTreeSet::from_iter(
        jobs.iter().flat_map(|job| &job.images).filter(|(_, is_loaded)| *is_loaded).map(|(image, _)| image),
    );
    for job in jobs {
        let namespace = job.name.namespace.as_str();
        let mut found = Vec::from_iter(job.looks_up.iter().filter_map(|service| {
            let other = owners.get(service.as_str())?.iter().find(|owner| **owner != namespace)?;
            Some(Finding::differs(format!(
                "it seems to call {service}.service.consul, which in Drover's DNS no longer has the instances of the namespace \
                 {other:?}; write {service}.service.{other}.ns.consul for those, or set discovery.separate_namespaces to false"
            )))
        }));
        found.extend(job.images.iter().filter(|(image, is_loaded)| !is_loaded && loaded.contains(image)).map(|(image, _)| {
            Finding::differs(format!(
                "it runs the image {image:?}, which another task loads from an archive, and that no longer gives the node an \
                 image of this name; push it to a registry, or load it in this task too"
            ))
        }));
        let outranks =
            lowest.iter().any(|(other, low)| *other != namespace && low + PRIORITY_GAP <= job.priority);
        if outranks && evictions.apply_to(job) {
            found.push(Finding::differs(format!(
                "on a full node it no longer evicts the work of other namespaces; to allow that, run `{}`",
                drover("namespace apply -preempt-others").argument(namespace)
            )));
        }
        verdict.add("job", &job.name.to_string(), found);
    }
}

impl Evictions {
    fn apply_to(&self, job: &Outline) -> bool {
        let is_enabled = |(key, value): (&String, &Value)| {
            *value == true && key.eq_ignore_ascii_case(&format!("{}SchedulerEnabled", job.kind))
        };
        job.name.namespace != model::ingress::NAMESPACE
            && self.config.as_object().into_iter().flatten().any(is_enabled)
    }
}

fn of_task(group: &Value, task: &Value) -> Vec<Finding> {
    let (driver, config) = (string(&task["Driver"]), &task["Config"]);
    let about = |text: &str| format!("task {:?}: {text}", string(&task["Name"]));
    let mut found = Vec::new();
    if each(&task["Artifacts"]).any(|artifact| is_file_source(string(&artifact["GetterSource"]))) {
        found.push(Finding::stops(about(
            "an artifact comes from a file of the node; list its directory in the nodes' client.artifact.file_source_dirs",
        )));
    }
    if driver == "qemu" {
        found.push(Finding::differs(about(
            "its driver is off on a node without the block plugin \"qemu\" {}; add that",
        )));
    }
    if driver == "podman" {
        let keys = podman_keys(config).join(" and ");
        found.extend((!keys.is_empty()).then(|| {
            Finding::differs(about(&format!("it needs {keys} in the nodes' plugin block of Podman")))
        }));
    }
    let inherited = variables::of_the_agent(task).join(", ");
    if !inherited.is_empty() {
        found.push(Finding::differs(about(&format!(
            "it reads {inherited}, which the job does not set; if that comes from the agent's environment, list it in the nodes' \
             client option env.allowlist"
        ))));
    }
    let mut text = String::new();
    add_text(&mut text, task, false);
    if has_own_network(group, task) && METADATA.iter().any(|address| text.contains(address)) {
        found.push(Finding::stops(about(
            "it seems to call the cloud's metadata service; set client.allow_cloud_metadata on its nodes",
        )));
    }
    found
}

fn is_file_source(source: &str) -> bool {
    let address = source.split_once("::").map_or(source, |(_, address)| address);
    source.starts_with("file::") || address.starts_with("file:") || address.starts_with('/')
}

fn podman_keys(config: &Value) -> Vec<&'static str> {
    let leaves_allocation =
        |volume: &Value| string(volume).starts_with('/') || string(volume).starts_with("../..");
    let is_privileged = config["privileged"] == true
        || MODES.iter().any(|mode| config[mode] == "host")
        || each(&config["devices"]).next().is_some();
    let needs = [
        (is_privileged, "allow_privileged"),
        (each(&config["volumes"]).any(leaves_allocation), "volumes.enabled"),
        (each(&config["cap_add"]).next().is_some(), "its capabilities in allow_caps"),
    ];
    needs.into_iter().filter(|(is_needed, _)| *is_needed).map(|(_, key)| key).collect()
}

fn has_own_network(group: &Value, task: &Value) -> bool {
    let is_container = matches!(string(&task["Driver"]), "docker" | "podman");
    is_container && task["Config"]["network_mode"] != "host"
        || each(&group["Networks"]).any(|network| !matches!(string(&network["Mode"]), "" | "host"))
}

fn unpublished_mesh_ports(group: &Value) -> impl Iterator<Item = Finding> {
    let in_mesh = each(&group["Services"]).filter(|service| !service["Connect"]["SidecarService"].is_null());
    // A number is a port inside the group's network, and a label is a published one.
    in_mesh.filter(|service| string(&service["PortLabel"]).parse::<u16>().is_ok()).map(|service| {
        Finding::differs(format!(
            "service {:?}: its port is closed to callers that go around the mesh; give those an upstream, or publish the port",
            string(&service["Name"])
        ))
    })
}

/// The names before `.service.consul` and `.service.drover`.
fn dns_names(text: &str) -> impl Iterator<Item = String> {
    let ends = [".service.consul", ".service.drover"].into_iter().flat_map(|end| text.match_indices(end));
    ends.filter_map(|(at, _)| {
        let before = text[..at].trim_end_matches("._tcp");
        let name = before.rsplit(|letter: char| !letter.is_ascii_alphanumeric() && letter != '-').next()?;
        Some(name.to_owned())
    })
}
