//! Restores omitted fields for `-json` and `-t`. The API omits some empty fields, but Nomad's CLI prints its decoded
//! structs with all fields, and templates rely on them.
//!
//! An object's type is recognized by fields that only it has.

use serde_json::{Map, Value, json};

/// An API object type.
struct Kind {
    /// The fields that identify the type.
    marks: &'static [&'static str],
    /// The fields that may be omitted, with their defaults.
    fields: fn() -> Value,
}

const KINDS: [Kind; 8] = [
    Kind {
        marks: &["CIDR", "Hostname", "MBits", "Mode"],
        fields: || json!({ "CNI": null, "DNS": null, "DynamicPorts": null, "ReservedPorts": null }),
    },
    Kind { marks: &["Checks", "PortLabel", "Provider"], fields: || json!({ "CheckRestart": null }) },
    Kind { marks: &["TaskGroups", "Priority", "Type"], fields: job },
    Kind { marks: &["MaxFiles", "MaxFileSizeMB"], fields: || json!({ "Enabled": null }) },
    Kind { marks: &["AllocModifyIndex", "AllocatedResources"], fields: alloc },
    Kind { marks: &["DisplayMessage", "DriverError", "FailsTask"], fields: || json!({ "DiskSize": 0 }) },
    Kind { marks: &["TriggeredBy", "Priority"], fields: eval },
    Kind {
        marks: &["NodeResources", "ReservedResources", "Attributes", "Links"],
        fields: || json!({ "Reserved": null, "Resources": null }),
    },
];

fn job() -> Value {
    json!({ "Migrate": null, "Reschedule": null })
}

fn eval() -> Value {
    json!({
        "AnnotatePlan": false, "BlockedEval": "", "ClassEligibility": null, "DeploymentID": "",
        "EscapedComputedClass": false, "FailedTGAllocs": null, "JobModifyIndex": 0, "MissingNonNodeResources": null,
        "NextEval": "", "NodeID": "", "NodeModifyIndex": 0, "PlanAnnotations": null, "PreviousEval": "",
        "QueuedAllocations": null, "QuotaLimitReached": "", "RelatedEvals": null, "SnapshotIndex": 0,
        "StatusDescription": "", "Wait": 0, "WaitUntil": null,
    })
}

fn alloc() -> Value {
    json!({
        "ClientDescription": "", "ClientStatus": "", "DeploymentID": "", "DeploymentStatus": null,
        "DesiredDescription": "", "DesiredStatus": "", "EvalID": "", "FollowupEvalID": "",
        "DesiredTransition": {
            "ForceReschedule": null, "Migrate": null, "MigrateDisablePlacement": null, "NoShutdownDelay": null,
            "Reschedule": null,
        },
        "Job": null, "JobID": "", "Metrics": null, "Name": "", "Namespace": "", "NetworkStatus": null,
        "NextAllocation": "", "NodeID": "", "NodeName": "", "PreemptedAllocations": null,
        "PreemptedByAllocation": "", "PreviousAllocation": "", "RescheduleTracker": null, "Resources": null,
        "Services": null, "TaskGroup": "", "TaskResources": null, "TaskStates": null,
    })
}

/// Adds omitted fields, recursively.
pub fn complete(value: &mut Value) {
    match value {
        Value::Array(items) => items.iter_mut().for_each(complete),
        Value::Object(fields) => {
            for kind in KINDS {
                if kind.marks.iter().all(|mark| fields.contains_key(*mark)) {
                    add(fields, (kind.fields)());
                }
            }
            // Related evaluations are stubs, which have fewer fields.
            fields
                .iter_mut()
                .filter(|(name, _)| *name != "RelatedEvals")
                .for_each(|(_, value)| complete(value));
        }
        _ => {}
    }
}

fn add(fields: &mut Map<String, Value>, missing: Value) {
    let Value::Object(missing) = missing else { return };
    for (name, value) in missing {
        fields.entry(name).or_insert(value);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_network_gets_its_empty_blocks() {
        let mut network = json!({ "CIDR": "", "Hostname": "", "MBits": 0, "Mode": "", "DynamicPorts": [] });
        complete(&mut network);
        assert_eq!(
            (network.get("ReservedPorts"), &network["DynamicPorts"]),
            (Some(&Value::Null), &json!([]))
        );
    }

    #[test]
    fn omitted_fields_are_added_and_others_kept() {
        let mut value = json!([{
            "AllocModifyIndex": 1, "AllocatedResources": {}, "Name": "a.g[0]",
            "Job": {"TaskGroups": [{"Tasks": [{"LogConfig": {"MaxFiles": 2, "MaxFileSizeMB": 3}}]}], "Priority": 50,
                "Type": "batch", "Meta": {"TaskGroups": "x"}},
        }]);
        complete(&mut value);
        let alloc = &value[0];
        assert_eq!((&alloc["Name"], &alloc["NextAllocation"]), (&json!("a.g[0]"), &json!("")));
        assert_eq!(alloc["Job"].get("Migrate"), Some(&Value::Null));
        assert_eq!(alloc["Job"]["Meta"], json!({"TaskGroups": "x"}));
        let logs = &alloc["Job"]["TaskGroups"][0]["Tasks"][0]["LogConfig"];
        assert_eq!(logs, &json!({"MaxFiles": 2, "MaxFileSizeMB": 3, "Enabled": null}));
    }
}
