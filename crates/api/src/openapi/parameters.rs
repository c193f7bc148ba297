//! Types and descriptions of path and query parameters.

use serde_json::{Value, json};

/// Parameters that every request accepts.
const COMMON: &str = "region pretty";

/// Named sets of parameters.
const SETS: &[(&str, &str)] = &[
    ("@read", "namespace index wait stale"),
    ("@page", "prefix per_page next_token reverse filter"),
    ("@node", "node_id"),
    ("@frames", "offset origin follow"),
];

#[derive(Clone, Copy)]
enum Kind {
    Text,
    Number,
    Boolean,
    /// May be given more than once.
    Texts,
}
use Kind::{Boolean, Number, Text, Texts};

const QUERY: &[(&str, Kind, &str)] = &[
    ("action", Text, "The name of the action."),
    ("address", Texts, "The address of a server, as `HOST:PORT`."),
    ("alloc_id", Text, "The id of the allocation."),
    ("all", Boolean, "If true, include those of earlier jobs with the same id."),
    ("attach", Boolean, "If true, refuse a caller who could not read the job and its logs afterwards."),
    (
        "cas",
        Number,
        "Write only if the object's `ModifyIndex` is this. 0 means that the object must not exist.",
    ),
    ("check_token", Boolean, "If true, only check that the token has the permission, and change nothing."),
    ("choose", Text, "`NUMBER|KEY` selects this many instances, and the same ones for the same key."),
    ("command", Text, "The command and its arguments, as a JSON list."),
    ("diff_tag", Text, "Compare each version with the version that has this tag."),
    ("diff_version", Number, "Compare each version with this version."),
    ("diffs", Boolean, "If true, include the differences between the versions."),
    ("eval_priority", Number, "The priority of the evaluation, from 1 to 100. The default is the job's."),
    ("filter", Text, "List only the items that match this expression, such as `Status == \"running\"`."),
    ("follow", Boolean, "If true, keep the response open and send new data as it comes."),
    (
        "force",
        Boolean,
        "If true, give up a detach that keeps failing, or the host volumes of a node that is purged or removed.",
    ),
    ("format", Text, "`prometheus` selects the text format of Prometheus."),
    ("full", Boolean, "If true, encrypt all variables again with the new key."),
    (
        "global",
        Boolean,
        "If true, stop a multiregion job in all its regions. In a list of tokens, true selects the global ones.",
    ),
    ("history", Boolean, "If true, add the samples of the last hour."),
    ("id", Text, "The id of a server."),
    (
        "idempotency_token",
        Text,
        "While a child with this token exists, a further dispatch returns it and launches nothing.",
    ),
    (
        "include_children",
        Boolean,
        "If true, include the jobs that periodic and parameterized jobs have launched.",
    ),
    (
        "index",
        Number,
        "Wait until the data is newer than this index, which comes from the header `X-Nomad-Index`.",
    ),
    ("job", Text, "Select by the id of the job."),
    ("job_id", Text, "Select by the id of the job."),
    ("limit", Number, "The most bytes to read."),
    (
        "list_namespaces",
        Boolean,
        "If true, the response is text: the namespaces whose jobs the token sees in metrics, one in each line, or `*` for all.",
    ),
    ("lock-acquire", Text, "If present, acquire the variable's lock."),
    ("lock-release", Text, "If present, release the variable's lock."),
    ("lock-renew", Text, "If present, renew the variable's lock."),
    ("log_json", Boolean, "If true, each line is JSON."),
    ("log_level", Text, "The lowest level to send, such as `debug` or `warn`."),
    ("meta", Boolean, "If true, include the metadata of each job."),
    (
        "namespace",
        Text,
        "The namespace; without one it is `default`, unless the body of a write names one. In a list, `*` selects all that the token may read.",
    ),
    ("next_token", Text, "Where the page begins: the header `X-Nomad-NextToken` of the page before."),
    ("no_shutdown_delay", Boolean, "If true, the tasks stop without their shutdown delays."),
    ("node", Text, "The name of a server. For a volume, the id of a node."),
    (
        "node_id",
        Text,
        "The id of a node. Under `/v1/client`, the default is the node of the agent that is asked.",
    ),
    ("node_pool", Text, "Select by node pool."),
    ("on_disk", Boolean, "Must be true. It selects the server's `log_file`."),
    ("offset", Number, "Where to begin, in bytes from the origin."),
    ("origin", Text, "`start` or `end`: from where `offset` counts."),
    ("os", Boolean, "If true, include the name of each node's operating system."),
    ("path", Text, "A path in the allocation's directory."),
    ("origins", Boolean, "If true, say who made each version."),
    ("pending", Boolean, "If true, only count the moves that are under way, and plan none."),
    ("per_page", Number, "The most items in one response. Without it, the response has all."),
    ("plain", Boolean, "If true, send the bytes themselves instead of JSON frames."),
    ("plugin_id", Text, "The id of a CSI plugin."),
    (
        "prefix",
        Text,
        "List only the items whose id begins with this, or whose name does if they have no id. The prefix of a UUID needs an even number of digits.",
    ),
    ("pretty", Boolean, "Indent the JSON of the response. Any value but 0 does, also false."),
    ("prune", Boolean, "Accepted for Nomad's clients. The server is removed in any case."),
    (
        "publish_time",
        Number,
        "When the new key becomes active, in ns since 1970. Until then it is only published.",
    ),
    ("purge", Boolean, "If true, also delete the job and its versions."),
    ("report", Boolean, "If true, respond with what has changed, as the dry run does."),
    (
        "restore_access",
        Boolean,
        "If true, the backup's tokens and rules of access count, also those that were revoked since.",
    ),
    ("region", Text, "The region that responds. A request for another region is forwarded."),
    ("related", Boolean, "If true, include the evaluations before and after this one."),
    (
        "reschedule",
        Boolean,
        "If true, the replacement counts against the reschedule policy, as after a failure.",
    ),
    ("resources", Boolean, "If true, include the resources of each item."),
    ("reverse", Boolean, "If true, reverse the order of the list."),
    ("server_id", Text, "The name or id of a server, or `leader`."),
    ("snapshot_id", Text, "The storage provider's id for a snapshot."),
    (
        "stale",
        Boolean,
        "If true, the server responds from its own state, which may be behind. This works without a leader.",
    ),
    ("status", Text, "Select by status."),
    ("task", Text, "The name of a task."),
    ("task_group", Text, "Select by the name of the task group."),
    ("task_states", Boolean, "If false, leave out the states of the tasks."),
    (
        "topic",
        Texts,
        "`TOPIC` or `TOPIC:KEY`, such as `Job:web`. It may be repeated. Without it, all events are sent.",
    ),
    ("tty", Boolean, "If true, the command gets a terminal."),
    (
        "trust_id",
        Boolean,
        "If true, register a volume although its controller does not know its external id.",
    ),
    ("type", Text, "The type to select. The description of the endpoint has the values."),
    ("version", Number, "The version of the job. Required."),
    ("volume_name", Text, "Select by the name of the volume."),
    (
        "wait",
        Text,
        "How long a request with `index` waits at most, such as `30s`. The default and the limit are `5m`.",
    ),
    (
        "ws_handshake",
        Boolean,
        "If true, the first message carries the token, for callers that cannot set headers.",
    ),
];

const PATH: &[(&str, &str)] = &[
    ("alloc", "The whole id of an allocation."),
    ("claim", "The whole id of a claim on a host volume."),
    ("deployment", "The whole id of a deployment."),
    ("eval", "The whole id of an evaluation."),
    ("id", "The id of a registration."),
    ("job", "The id of a job. It may contain slashes."),
    ("join_token", "The id of a join token."),
    ("key", "The id of a root key."),
    ("machine", "The whole id of a machine."),
    ("name", "The name of a service."),
    ("namespace", "The name of a namespace."),
    ("node", "The whole id of a node."),
    ("method", "The name of an auth method."),
    ("role", "The id of a role, or its name after `/name/`."),
    ("rule", "The id of a binding rule."),
    ("token", "The accessor id of a token."),
    ("plugin", "The id of a plugin."),
    ("quota", "The name of a quota."),
    ("path", "A path of Consul's API after its `/v1/`. It may contain slashes."),
    ("pool", "The name of a node pool."),
    ("policy", "The id of a scaling policy, or the name of an ACL or Sentinel policy."),
    ("rest", "The rest of the path. It may contain slashes."),
    ("tag", "The name of a tag."),
    ("variable", "The path of a variable. It may contain slashes."),
    ("volume", "The id of a volume."),
    ("what", "The name of the operation."),
];

pub(super) fn in_path(name: &str) -> Value {
    let text = PATH.iter().find(|(known, _)| *known == name).map_or("", |(_, text)| *text);
    json!({ "name": name, "in": "path", "required": true, "description": text, "schema": { "type": "string" } })
}

/// Expands a route's parameter list and appends the common parameters.
fn names(row: &'static str) -> impl Iterator<Item = &'static str> {
    let set = |word: &'static str| {
        SETS.iter().find(|(set, _)| *set == word).map_or(word, |(_, names)| names).split_whitespace()
    };
    row.split_whitespace().flat_map(set).chain(COMMON.split_whitespace())
}

pub(super) fn in_query(row: &'static str) -> impl Iterator<Item = Value> {
    names(row).map(|name| {
        let (kind, text) = QUERY
            .iter()
            .find(|(known, ..)| *known == name)
            .map_or((Text, ""), |(_, kind, text)| (*kind, *text));
        let schema = match kind {
            Text => json!({ "type": "string" }),
            Number => json!({ "type": "integer" }),
            Boolean => json!({ "type": "boolean" }),
            Texts => json!({ "type": "array", "items": { "type": "string" } }),
        };
        json!({ "name": name, "in": "query", "description": text, "schema": schema })
    })
}

/// Every parameter that has a description, as its location (`query` or `path`) and name.
pub fn known_parameters() -> impl Iterator<Item = (&'static str, &'static str)> {
    QUERY.iter().map(|(name, ..)| ("query", *name)).chain(PATH.iter().map(|(name, _)| ("path", *name)))
}
