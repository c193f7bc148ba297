//! Jobs that suites and benchmarks register.

use serde_json::{Value, json};

/// A body that registers one group of `raw_exec` tasks.
pub fn raw_exec(id: &str, kind: &str, count: u64, command: &str, args: &[&str]) -> Value {
    json!({ "Job": {
        "ID": id, "Name": id, "Type": kind, "Datacenters": ["dc1"],
        "TaskGroups": [{
            "Name": "g", "Count": count,
            "EphemeralDisk": { "SizeMB": 10 },
            "Update": if kind == "service" { json!({ "MinHealthyTime": 50_000_000 }) } else { Value::Null },
            "Tasks": [{
                "Name": "main", "Driver": "raw_exec", "Config": { "command": command, "args": args },
                "Resources": { "CPU": 20, "MemoryMB": 10 },
                // The logs have to fit into the ephemeral disk.
                "LogConfig": { "MaxFiles": 2, "MaxFileSizeMB": 2 },
            }],
        }],
    }})
}

/// A tiny service in a datacenter without nodes, which costs a write but no placement.
pub fn unplaceable(id: &str) -> Value {
    let mut body = raw_exec(id, "service", 1, "/bin/true", &[]);
    body["Job"]["Datacenters"] = json!(["nowhere"]);
    body
}

/// An unplaceable job with a template of about that many bytes, which do not compress.
pub fn of_size(id: &str, bytes: usize) -> Value {
    let mut random = vec![0; bytes];
    runtime::Mint::random().fill(&mut random);
    let text: String = random.into_iter().map(|byte| char::from(b'0' + byte % 64)).collect();
    let mut body = unplaceable(id);
    body["Job"]["TaskGroups"][0]["Tasks"][0]["Templates"] =
        json!([{ "DestPath": "local/data", "EmbeddedTmpl": text }]);
    body
}
