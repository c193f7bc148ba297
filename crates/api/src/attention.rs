//! What needs attention, a Drover extension.

use model::condition::{Condition, Subject};

use crate::shape::shape;
use crate::time::rfc3339_or_null;

shape! {
    /// All that needs attention in a region, as far as the caller may read it.
    AttentionList {
        /// The servers come first, then nodes, volumes and jobs.
        "Items" items: Vec<Attention>,
        /// How many more there are. Of each subject 1,000 are listed, and each namespace gets a part of those.
        "Omitted" omitted: u64,
        /// What the caller may not read: `servers`, `nodes`, and `volumes` or `jobs` if that is so in any namespace.
        "Unchecked" unchecked: Vec<String>,
    }
    /// Something that does not do its work, or waits for an operator.
    Attention {
        /// The id of the job, node or volume, or the name of the server.
        "ID" id: String,
        /// What is wrong, such as `unhealthy`, `crash loop` or `not placed`. More kinds may come.
        "Kind" kind: String,
        /// The namespace of a job or volume.
        "Namespace" namespace: String,
        /// The cause, in words.
        "Reason" reason: String,
        /// When it began, in RFC 3339. Null in the first half minute, and for volumes, backups and replication.
        "Since" since: Option<String>,
        /// `job`, `node`, `server`, `volume`, `backup` or `replication`.
        "Subject" subject: String,
        /// Since when all has been well again, in RFC 3339. It is listed for a minute from then on.
        "WellSince" well_since: Option<String>,
    }
}

impl Attention {
    pub fn of(subject: &Subject, condition: &Condition) -> Attention {
        let (subject, namespace, id) = match subject {
            Subject::Job(key) => ("job", key.namespace(), key.id().to_owned()),
            Subject::Node(id) => ("node", "", id.text()),
            Subject::Server(name) => ("server", "", name.clone()),
        };
        Attention {
            id,
            kind: condition.kind.as_str().to_owned(),
            namespace: namespace.to_owned(),
            reason: condition.reason.clone(),
            since: rfc3339_or_null(condition.since_ns),
            subject: subject.to_owned(),
            well_since: rfc3339_or_null(condition.well_since_ns),
        }
    }
}
