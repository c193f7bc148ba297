//! What a job provides to others and takes for itself: host names, services, static ports and data.

use std::collections::{BTreeMap, BTreeSet};

use model::job::data::{Data, Store};
use model::job::service_names::is_short;
use model::{Job, TaskGroup};
use serde_json::Value;

use crate::ingress;

/// Each thing has the name of the first group that has it.
#[derive(Debug, Default)]
pub struct Footprint<'a> {
    /// Each with its path, if the tag has one.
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
    /// The paths at which tasks mount a `volume` block for writing, without a final slash.
    pub mounts: BTreeSet<&'a str>,
}

impl<'a> Footprint<'a> {
    pub fn of(job: &'a Job) -> Footprint<'a> {
        let mut all = Footprint::default();
        for (name, group) in job.service_names(|_| true) {
            all.services.entry(name).or_insert(group);
        }
        for group in &job.task_groups {
            for host in group.all_services().flat_map(|service| ingress::places(&service.tags)) {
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
        known.mounts.extend(own.map(|mount| mount.destination.trim_end_matches('/')));
    }
}

/// How a task finds a service.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Use {
    /// It gets its own job's instances, if that has the service.
    ShortName,
    /// A template or DNS gives it those of all jobs.
    Lookup,
}

/// The names that a group's `env`, `args` and templates have in the place of a service's, in lower case.
pub fn called_names(group: &TaskGroup) -> BTreeMap<String, Use> {
    let mut found = BTreeMap::new();
    for task in &group.tasks {
        let args =
            task.config.get("args").and_then(Value::as_array).into_iter().flatten().filter_map(Value::as_str);
        let templates = task.templates.iter().map(|template| template.embedded_tmpl.as_str());
        let in_texts = task.env.values().map(String::as_str).chain(args).chain(templates).flat_map(calls_in);
        let hosts = task
            .env
            .iter()
            .filter(|(key, _)| ["HOST", "ADDR", "SERVER"].iter().any(|word| key.contains(word)));
        for (name, how) in in_texts.chain(hosts.map(|(_, value)| (value.as_str(), Use::ShortName))) {
            if is_short(name) {
                let known = found.entry(name.to_ascii_lowercase()).or_insert(how);
                *known = how.max(*known);
            }
        }
    }
    found
}

fn calls_in(text: &str) -> impl Iterator<Item = (&str, Use)> {
    words(text).filter_map(|(before, word, after)| {
        let function = before.strip_suffix(['"', '`']).unwrap_or_default().trim_end();
        let has_port = after
            .strip_prefix(':')
            .is_some_and(|rest| rest.starts_with(|letter: char| letter.is_ascii_digit()));
        match word.strip_suffix(".service.consul") {
            Some(name) => Some((name, Use::Lookup)),
            None if ["nomadService", " service", "{service"].iter().any(|name| function.ends_with(name)) => {
                Some((word, Use::Lookup))
            }
            None if has_port || before.ends_with('@') => Some((word, Use::ShortName)),
            None => {
                (before.ends_with("://") && !after.starts_with([':', '@'])).then_some((word, Use::ShortName))
            }
        }
    })
}

/// Each run of the characters of a host name, with the text before and after it.
pub fn words(text: &str) -> impl Iterator<Item = (&str, &str, &str)> {
    let is_outside = |letter: char| !letter.is_ascii_alphanumeric() && !"-_.".contains(letter);
    let parts = text.split_inclusive(is_outside).scan(0, move |at, part| {
        let (start, word) = (*at, part.strip_suffix(is_outside).unwrap_or(part));
        *at += part.len();
        Some((&text[..start], word, &text[start + word.len()..]))
    });
    parts.filter(|(_, word, _)| !word.is_empty())
}
