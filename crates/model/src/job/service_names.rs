//! The names of a job's services, as far as the job alone tells them.

use std::collections::BTreeSet;

use super::{Job, Service};

/// More indexes than any group has whose members call each other by name.
const INDEXES_MAX: i64 = 100;
const NAMES_MAX: usize = 1_000;

impl Job {
    /// The names in lower case, with the group of each. One that only a node can complete is left out.
    pub fn service_names(&self, counts: impl Fn(&Service) -> bool) -> impl Iterator<Item = (String, &str)> {
        let mut found = BTreeSet::new();
        for group in &self.task_groups {
            let known = [
                ("${NOMAD_JOB_NAME}", &self.name),
                ("${NOMAD_JOB_ID}", &self.id),
                ("${NOMAD_NAMESPACE}", &self.namespace),
                ("${NOMAD_GROUP_NAME}", &group.name),
            ];
            for service in group.all_services().filter(|service| counts(service)) {
                let name = known
                    .iter()
                    .fold(service.name.clone(), |name, (word, value)| name.replacen(word, value, 1));
                let indexes = if name.contains('$') { group.count.min(INDEXES_MAX) } else { 1 };
                let each = (0..indexes).map(|index| name.replace("${NOMAD_ALLOC_INDEX}", &index.to_string()));
                let room = NAMES_MAX.saturating_sub(found.len());
                let complete = each.filter(|name| !name.contains('$')).take(room);
                found.extend(complete.map(|name| (name.to_ascii_lowercase(), group.name.as_str())));
            }
        }
        found.into_iter()
    }
}

/// True if a service of this name gets a short name. One with a dot could pass for a host of the internet.
pub fn is_short(name: &str) -> bool {
    (1..64).contains(&name.len())
        && name.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'-')
        && name != "localhost"
        && !name.ends_with(crate::mesh::SIDECAR_SUFFIX)
}
