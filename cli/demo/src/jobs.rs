//! The example jobs: a service and its crashing update, a batch job that ends, one to dispatch, and one that no node
//! can run.

use serde_json::{Value, json};
use std::path::Path;

pub(super) const SERVICE: &str = "demo-service";
pub(super) const BATCH: &str = "demo-batch";
pub(super) const SERVICE_COUNT: usize = 2;

const MS: i64 = 1_000_000;

/// Two copies of this program that count for ever and answer requests.
pub(super) fn service(program: &Path) -> Value {
    let mut job = service_of(
        json!({ "command": program.to_string_lossy(), "args": ["demo", "-serve", "${NOMAD_PORT_http}"] }),
    );
    // Another program on this machine may hold the port. A replacement gets a new one, and a restart would not.
    job["TaskGroups"][0]["ReschedulePolicy"] =
        json!({ "Delay": 5_000 * MS, "DelayFunction": "constant", "Unlimited": true });
    job
}

/// A version of the service that crashes. It is not rescheduled, so its deployment fails at the first crash.
pub(super) fn crashing_service() -> Value {
    let mut job =
        service_of(json!({ "command": "/bin/sh", "args": ["-c", "echo this version crashes; exit 1"] }));
    job["TaskGroups"][0]["ReschedulePolicy"] = json!({ "Attempts": 0, "Unlimited": false });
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

fn service_of(config: Value) -> Value {
    let mut job = job(SERVICE, "service", SERVICE_COUNT, "");
    let group = &mut job["TaskGroups"][0];
    group["Tasks"][0]["Config"] = config;
    group["Networks"] = json!([{ "DynamicPorts": [{ "Label": "http" }] }]);
    group["Services"] =
        json!([{ "Name": SERVICE, "Provider": "nomad", "PortLabel": "http", "Address": "127.0.0.1" }]);
    // The replacement of the crashed allocation would otherwise avoid its node, and both would share the other one.
    group["Spreads"] = json!([{ "Attribute": "${node.unique.name}", "Weight": 100 }]);
    group["RestartPolicy"] = json!({ "Attempts": 0, "Mode": "fail" });
    group["Update"] = json!({
        "MaxParallel": 1,
        "AutoRevert": true,
        "MinHealthyTime": 1_000 * MS,
        "HealthyDeadline": 20_000 * MS,
        "ProgressDeadline": 30_000 * MS,
    });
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
        let services = [super::service("/bin/drover".as_ref()), super::crashing_service()];
        for job in services.into_iter().chain([super::batch(), super::parameterized(), super::unplaced()]) {
            let job: api::job::Job = api::json::from_value(&job).unwrap();
            job.into_model().unwrap();
        }
    }
}
