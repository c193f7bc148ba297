//! Which of the series that name a team's things a reader gets.

use std::collections::BTreeSet;

use super::Labels;

/// A series that names a job, a task, a volume or a host must have the label `namespace`, by which it is hidden.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub enum Audience {
    /// The reader gets every series.
    Unlimited,
    Limited(Readable),
}

/// The names whose series a reader gets. The default has none.
#[derive(Debug, Clone, Default, PartialEq, Eq, Hash)]
pub struct Readable {
    /// The namespaces whose jobs it may read.
    pub jobs_in: BTreeSet<String>,
    /// The namespaces whose CSI volumes it may read.
    pub volumes_in: BTreeSet<String>,
    pub quotas: BTreeSet<String>,
}

impl Audience {
    pub(super) fn sees(&self, labels: &Labels) -> bool {
        let Audience::Limited(readable) = self else { return true };
        // A task's metadata may be labels of any name, but each of its series has `job` and `namespace`.
        let is_volume = labels.contains_key("volume") && !labels.contains_key("job");
        match (labels.get("namespace"), labels.get("quota")) {
            (Some(namespace), _) if is_volume => readable.volumes_in.contains(namespace),
            (Some(namespace), _) => readable.jobs_in.contains(namespace),
            (None, Some(quota)) => readable.quotas.contains(quota),
            (None, None) => true,
        }
    }
}
