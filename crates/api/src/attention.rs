//! What needs attention, a Drover extension.

use model::condition::{Condition, Conditions, Subject, SubjectType};

use crate::shape::shape;
use crate::time::rfc3339_or_null;

shape! {
    /// All that needs attention in a region, as far as the caller may read it.
    AttentionList {
        /// The servers come first, then nodes, volumes, jobs and hosts.
        "Items" items: Vec<Attention>,
        /// How many more there are. Of each subject 1,000 are listed, and each namespace gets a part of those.
        "Omitted" omitted: u64,
        /// What the caller may not read: `servers`, `nodes`, and `volumes` or `jobs` if that is so in any namespace.
        "Unchecked" unchecked: Vec<String>,
        /// What has not failed yet, but will run out.
        "Warnings" warnings: Vec<Attention>,
    }
    /// Something that does not do its work, or waits for an operator.
    Attention {
        /// What the operator should do.
        "Advice" advice: String,
        /// The id of the job, node or volume, the name of the server or host, or the accessor id of the token.
        "ID" id: String,
        /// What is wrong, such as `unhealthy`, `crash loop` or `not placed`. More kinds may come.
        "Kind" kind: String,
        /// The namespace of a job, volume or host.
        "Namespace" namespace: String,
        /// The subject's further conditions, the worst first.
        "Others" others: Vec<OtherCondition>,
        /// The cause, in words.
        "Reason" reason: String,
        /// When it began, in RFC 3339. Null in the first half minute, and for warnings and other subjects than jobs, nodes
        /// and servers.
        "Since" since: Option<String>,
        /// `job`, `node`, `server`, `machine`, `volume`, `host`, `token`, `backup` or `replication`.
        "Subject" subject: String,
        /// Since when all has been well again, in RFC 3339. It is listed for a minute from then on.
        "WellSince" well_since: Option<String>,
    }
    /// A condition beside a subject's worst.
    OtherCondition {
        /// What the operator should do.
        "Advice" advice: String,
        /// What is wrong.
        "Kind" kind: String,
        /// The cause, in words.
        "Reason" reason: String,
        /// When it began, in RFC 3339. Null in the first half minute.
        "Since" since: Option<String>,
    }
    /// The result of an acknowledgment.
    Acknowledged {
        /// The kinds that no longer need attention. Empty if the job has no condition about a past event.
        "Kinds" kinds: Vec<String>,
    }
    /// The result of letting a job's stops go on.
    Proceeding {
        /// The job's own volumes that a restore had left in doubt, and that are now made empty.
        "NewVolumes" new_volumes: Vec<String> = empty,
        /// The names of the members that they no longer wait for. Empty if nothing has waited.
        "Without" without: Vec<String>,
    }
}

impl Attention {
    pub fn of(subject: &Subject, conditions: &Conditions) -> Attention {
        match subject {
            Subject::Job(key) => Attention::new(SubjectType::Job, key.namespace(), key.id(), conditions),
            Subject::Node(id) => Attention::new(SubjectType::Node, "", &id.text(), conditions),
            Subject::Server(name) => Attention::new(SubjectType::Server, "", name, conditions),
        }
    }

    pub fn new(subject: SubjectType, namespace: &str, id: &str, conditions: &Conditions) -> Attention {
        Attention {
            advice: conditions.kind.policy().advice.to_owned(),
            id: id.to_owned(),
            kind: conditions.kind.as_str().to_owned(),
            namespace: namespace.to_owned(),
            others: conditions.others().map(OtherCondition::from).collect(),
            reason: conditions.reason.clone(),
            since: rfc3339_or_null(conditions.since_ns),
            subject: subject.as_str().to_owned(),
            well_since: rfc3339_or_null(conditions.well_since_ns),
        }
    }
}

impl From<&Condition> for OtherCondition {
    fn from(condition: &Condition) -> Self {
        OtherCondition {
            advice: condition.kind.policy().advice.to_owned(),
            kind: condition.kind.as_str().to_owned(),
            reason: condition.reason.clone(),
            since: rfc3339_or_null(condition.since_ns),
        }
    }
}
