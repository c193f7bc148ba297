//! What a job provides to others and takes for itself: host names, services, static ports and data.

use std::collections::{BTreeMap, BTreeSet};

use model::job::data::{Data, Store};
use model::{Job, TaskGroup};
use serde_json::Value;
use sorting::Inserted;

use crate::ingress;

/// Each thing has the name of the first group that has it.
#[derive(Debug, Default)]
pub struct Footprint<'a> {
    pub hosts: BTreeMap<&'a str, &'a str>,
    /// In lower case.
    pub services: BTreeMap<String, &'a str>,
    /// By number and host network.
    pub ports: BTreeMap<(i64, &'a str), &'a str>,
    /// What the job writes, by words such as `host volume "db"`.
    pub data: BTreeMap<String, DataUse<'a>>,
}

#[derive(Debug)]
pub struct DataUse<'a> {
    pub group: &'a str,
    pub data: Data<'a>,
    /// The paths at which tasks mount a `volume` block for writing.
    pub mounts: BTreeSet<&'a str>,
}

impl<'a> Footprint<'a> {
    pub fn of(job: &'a Job) -> Footprint<'a> {
        let mut all = Footprint::default();
        for (name, group) in job.service_names(|_| true) {
            all.services.entry(name).or_insert(group);
        }
        for group in &job.task_groups {
            for host in group.all_services().flat_map(|service| ingress::hosts(&service.tags)) {
                all.hosts.entry(host).or_insert(&group.name);
            }
            for port in group.ports().filter(|port| port.value > 0 && !port.ignore_collision) {
                all.ports.entry((port.value, &port.host_network)).or_insert(&group.name);
            }
            for data in group.data().into_iter().filter(|data| data.is_written) {
                all.add_data(group, data);
            }
        }
        all
    }

    fn add_data(&mut self, group: &'a TaskGroup, data: Data<'a>) {
        let (words, label) = match data.store {
            // It belongs to one allocation, and has warnings of its own.
            Store::Disk { .. } => return,
            Store::HostVolume { label, request } | Store::CsiVolume { label, request } => (
                if request.per_alloc { format!("{data} of each index") } else { data.to_string() },
                Some(label),
            ),
            Store::HostPath { .. } | Store::NamedVolume { .. } => (data.to_string(), None),
        };
        let mounts = group.tasks.iter().flat_map(|task| &task.volume_mounts);
        let own = mounts.filter(|mount| Some(mount.volume.as_str()) == label && !mount.read_only);
        let known =
            self.data.entry(words).or_insert(DataUse { group: &group.name, data, mounts: BTreeSet::new() });
        known.mounts.extend(own.map(|mount| mount.destination.as_str()));
    }
}

/// The words of a group's settings that could be the short names of services, in lower case.
pub fn called_names(group: &TaskGroup) -> BTreeSet<String> {
    let mut texts = Vec::new();
    for task in &group.tasks {
        texts.extend(task.env.values().map(String::as_str));
        texts.extend(task.templates.iter().map(|template| template.embedded_tmpl.as_str()));
        let args = task.config.get("args").and_then(Value::as_array);
        texts.extend(args.into_iter().flatten().filter_map(Value::as_str));
    }
    texts.into_iter().flat_map(host_words).map(str::to_ascii_lowercase).inserted()
}

/// The words of a text, apart from those that continue a path. So `//db:5432/shop` has `db`, and not `shop`.
pub fn host_words(text: &str) -> impl Iterator<Item = &str> {
    let parts = text.split(|letter: char| !letter.is_ascii_alphanumeric() && !"-_./".contains(letter));
    let words = parts.filter_map(|part| part.strip_prefix("//").unwrap_or(part).split('/').next());
    words.filter(|word| model::job::service_names::is_short(word))
}
