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
    ("action", Text, "name of the action"),
    ("address", Texts, "address of a server"),
    ("alloc_id", Text, "id of the allocation"),
    ("all", Boolean, "include earlier jobs with the same id"),
    ("cas", Number, "write only if the modify index equals this; 0 if the object must not exist"),
    ("choose", Text, "`<number>|<key>`: select this many registrations, stable for a given key"),
    ("command", Text, "the command and its arguments, as a JSON list"),
    ("diff_tag", Text, "compare with the version of this tag"),
    ("diff_version", Number, "compare with this version"),
    ("diffs", Boolean, "include diffs between versions"),
    ("eval_priority", Number, "priority of the evaluation, 1 to 100"),
    ("filter", Text, "filter expression"),
    ("follow", Boolean, "keep streaming new data"),
    ("format", Text, "`prometheus` for its text format"),
    ("full", Boolean, "re-encrypt all variables with the new key"),
    ("global", Boolean, "in every region"),
    ("history", Boolean, "add the samples of the last hour"),
    ("id", Text, "id of a server"),
    ("idempotency_token", Text, "dispatches with the same token count as one"),
    ("include_children", Boolean, "include child jobs"),
    ("index", Number, "block until the data is newer than this index"),
    ("job", Text, "id of a job"),
    ("limit", Number, "maximum number of bytes"),
    ("lock-acquire", Text, "acquire the variable's lock"),
    ("lock-release", Text, "release the variable's lock"),
    ("lock-renew", Text, "renew the variable's lock"),
    ("log_json", Boolean, "lines as JSON"),
    ("log_level", Text, "minimum log level"),
    ("meta", Boolean, "include job metadata"),
    ("namespace", Text, "namespace; `*` selects all in lists"),
    ("next_token", Text, "the X-Nomad-NextToken header of the previous page"),
    ("no_shutdown_delay", Boolean, "do not wait for shutdown delays"),
    ("node", Text, "name of a server"),
    ("node_id", Text, "id of the node; defaults to the agent's own"),
    ("node_pool", Text, "filter by node pool"),
    ("on_disk", Boolean, "the agent's log file"),
    ("offset", Number, "bytes from the origin"),
    ("origin", Text, "`start` or `end`"),
    ("os", Boolean, "include each node's operating system name"),
    ("path", Text, "path inside the allocation's directory"),
    ("per_page", Number, "page size; 0 for no limit"),
    ("plain", Boolean, "send raw data instead of frames"),
    ("prefix", Text, "filter by id or name prefix"),
    ("pretty", Boolean, "indent the response"),
    ("prune", Boolean, "also remove the server from the member list"),
    ("purge", Boolean, "delete the job as well as stopping it"),
    ("region", Text, "target region"),
    ("related", Boolean, "include related evaluations"),
    ("reschedule", Boolean, "count it as a failure that is rescheduled"),
    ("resources", Boolean, "include resources"),
    ("reverse", Boolean, "reverse the order"),
    ("server_id", Text, "name or id of a server, or `leader`"),
    ("stale", Boolean, "allow any server to answer from possibly stale state"),
    ("status", Text, "filter by status"),
    ("task", Text, "name of a task"),
    ("task_states", Boolean, "include task states; defaults to true"),
    ("topic", Texts, "`Topic` or `Topic:key`"),
    ("tty", Boolean, "allocate a terminal"),
    ("type", Text, "type to select; the values depend on the route"),
    ("version", Number, "version of the job"),
    ("wait", Text, "maximum time to block: a duration such as 30s"),
    ("ws_handshake", Boolean, "the first message carries the token"),
];

const PATH: &[(&str, &str)] = &[
    ("alloc", "id of an allocation"),
    ("deployment", "id of a deployment"),
    ("eval", "id of an evaluation"),
    ("id", "id of a registration"),
    ("job", "id of a job, which may have slashes"),
    ("key", "id of a root key"),
    ("name", "name of a service"),
    ("namespace", "name of a namespace"),
    ("node", "id of a node"),
    ("method", "name of an auth method"),
    ("role", "id or name of an ACL role"),
    ("rule", "id of a binding rule"),
    ("token", "accessor id of an ACL token"),
    ("plugin", "id of a plugin"),
    ("quota", "name of a quota"),
    ("path", "path of a read in Consul's API, below its version"),
    ("pool", "name of a node pool"),
    ("policy", "id of a scaling policy, or name of an ACL policy"),
    ("rest", "anything"),
    ("tag", "name of a tag"),
    ("variable", "path of a variable, which may have slashes"),
    ("volume", "id of a volume"),
    ("what", "name of the operation"),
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
