//! Which series an agent publishes, as its `telemetry` block says.

/// The default publishes all that a block without keys does, but has no label `host`.
#[derive(Debug, Clone, Default)]
pub struct Settings {
    /// Value of the label `host`.
    pub host: Option<String>,
    /// Prefixes of dotted names: `+prefix` serves them, `-prefix` leaves them out.
    pub prefix_filter: Vec<String>,
    /// Leave out the names that no filter matches.
    pub only_listed: bool,
    /// Leave out the summaries of dispatched jobs.
    pub without_dispatched_jobs: bool,
    /// Publish the allocations' use of resources.
    pub allocation_usage: bool,
    /// The keys of a task's metadata that become labels of its series; all of them if the list is empty.
    pub task_meta: Option<Vec<String>>,
    /// Publish the node's use of resources.
    pub node_usage: bool,
}

impl Settings {
    /// Whether a metric is served. The longest matching filter decides, and `-` wins over an equal `+`.
    pub(super) fn allows(&self, name: &str) -> bool {
        let matching = self.prefix_filter.iter().filter_map(|filter| {
            let prefix = filter.strip_prefix(['+', '-']).filter(|prefix| name.starts_with(prefix))?;
            Some((prefix.len(), filter.starts_with('-')))
        });
        matching.max().map_or(!self.only_listed, |(_, blocked)| !blocked)
    }
}
