//! Descriptions of the fields that mean the same in many objects. A comment on a field takes precedence.

pub(super) const SHARED_FIELDS: &[(&str, &str)] = &[
    ("AllocID", "The id of the allocation."),
    ("CreateIndex", "The index of the write that created this object."),
    ("CreateTime", "When this object was created, in nanoseconds since 1970."),
    ("Description", "A description for people to read."),
    ("EvalCreateIndex", "The index of the write that created the evaluation."),
    ("EvalID", "The id of the evaluation that the request created. Empty if it created none."),
    ("Hash", "A hash of the contents, in base64. The server computes it."),
    ("Index", "The index of the write, or of the state that was read."),
    (
        "JobCreateIndex",
        "The `CreateIndex` of the job. It tells the job from an earlier one with the same id.",
    ),
    ("JobID", "The id of the job."),
    ("JobModifyIndex", "The index of the write that last changed the job's definition."),
    ("JobVersion", "The version of the job."),
    ("KnownLeader", "Present for Nomad's clients. Read the header `X-Nomad-KnownLeader` instead."),
    ("LastContact", "Present for Nomad's clients, and always 0."),
    ("ModifyIndex", "The index of the write that last changed this object."),
    ("ModifyTime", "When this object was last changed, in nanoseconds since 1970."),
    ("Namespace", "The namespace that this object belongs to."),
    (
        "NextToken",
        "Present for Nomad's clients, and always empty. Lists have the header `X-Nomad-NextToken`.",
    ),
    ("NodeID", "The id of the node."),
    ("NodeName", "The name of the node."),
    ("StatusDescription", "The reason for the status, in words. It may be empty."),
    ("Warnings", "What is allowed but probably not meant, as one text. Empty if there is nothing to say."),
];
