//! The example jobs: a service that counts, a batch job that ends, one to dispatch, and one that no node can run.

use serde_json::{Value, json};

pub(super) const SERVICE: &str = "demo-service";
pub(super) const BATCH: &str = "demo-batch";
pub(super) const SERVICE_COUNT: usize = 2;

const MS: i64 = 1_000_000;

/// Two shells that count for ever.
pub(super) fn service() -> Value {
    let script = "n=0; while true; do n=$((n+1)); echo \"$NOMAD_ALLOC_ID counts $n\"; sleep 1; done";
    let mut job = job(SERVICE, "service", SERVICE_COUNT, script);
    job["TaskGroups"][0]["Update"] = json!({
        "MaxParallel": 2,
        "MinHealthyTime": 500 * MS,
        "HealthyDeadline": 20_000 * MS,
        "ProgressDeadline": 30_000 * MS,
    });
    job
}

/// A shell that counts to three.
pub(super) fn batch() -> Value {
    job(BATCH, "batch", 1, "for n in 1 2 3; do echo \"step $n\"; sleep 0.5; done; echo done")
}

/// A shell that counts as far as its dispatch says.
pub(super) fn parameterized() -> Value {
    let mut job =
        job("demo-count", "batch", 1, "for n in $(seq \"$NOMAD_META_to\"); do echo $n; sleep 1; done");
    job["ParameterizedJob"] = json!({ "MetaOptional": ["to"], "Payload": "forbidden" });
    job["Meta"] = json!({ "to": "10" });
    job["UI"] = json!({ "Description": "Dispatch this job, and follow it in the logs." });
    job
}

/// A job whose constraint no node meets, so that there is something to explain.
pub(super) fn unplaced() -> Value {
    let mut job = job("demo-gpu", "batch", 1, "echo found a node");
    job["Constraints"] = json!([{ "LTarget": "${meta.gpu}", "Operand": "=", "RTarget": "true" }]);
    let description =
        "This job waits on purpose. It starts after: drover node meta apply -node-id ID gpu=true";
    job["UI"] = json!({ "Description": description });
    job
}

fn job(id: &str, kind: &str, count: usize, script: &str) -> Value {
    json!({
        "ID": id,
        "Name": id,
        "Type": kind,
        "Datacenters": ["dc1"],
        "TaskGroups": [{
            "Name": "counters",
            "Count": count,
            "EphemeralDisk": { "SizeMB": 20 },
            "Tasks": [{
                "Name": "counter",
                "Driver": "raw_exec",
                "Config": { "command": "/bin/sh", "args": ["-c", script] },
                "KillTimeout": 1_000 * MS,
                "LogConfig": { "MaxFiles": 2, "MaxFileSizeMB": 1 },
                "Resources": { "CPU": 50, "MemoryMB": 32 },
            }],
        }],
    })
}

#[cfg(test)]
mod tests {
    #[test]
    fn the_examples_are_valid_jobs() {
        for job in [super::service(), super::batch(), super::parameterized(), super::unplaced()] {
            let job: api::job::Job = api::json::from_value(&job).unwrap();
            job.into_model().unwrap();
        }
    }
}
