//! Regression cases for defaults, errors and warnings found by comparing with Nomad.

use serde_json::{Value, json};

const JOB: &str = "";
const GROUP: &str = "/TaskGroups/0";
const TASK: &str = "/TaskGroups/0/Tasks/0";

/// A valid job, with one more member in the job, its group or its task.
fn job(place: &str, key: &str, value: &Value) -> Value {
    let group = json!({ "Name": "g", "Tasks": [{ "Name": "t", "Driver": "exec" }] });
    let mut job = json!({ "ID": "id", "Name": "name", "Type": "batch", "TaskGroups": [group] });
    job.pointer_mut(place).expect("the job has a group and a task")[key] = value.clone();
    job
}

#[test]
fn errors_and_warnings_are_reported() {
    let check = json!({ "Type": "tcp", "Interval": "5s", "Timeout": "1s", "SuccessBeforePassing": 2 });
    let mut over_ipv6 = check.clone();
    over_ipv6["AddressMode"] = json!("alloc_ipv6");
    #[rustfmt::skip]
    let cases = [
        (JOB, "Affinities", json!([{ "Operand": "=", "RTarget": "a" }]), "No LTarget provided"),
        (JOB, "Affinities", json!([{ "Operand": ">", "LTarget": "a" }]), "requires an RTarget"),
        (JOB, "ParameterizedJob", json!({ "MetaRequired": ["a"], "MetaOptional": ["a"] }), "exist in both: [a]"),
        (GROUP, "Networks", json!([{ "DynamicPorts": [{ "Label": "a", "To": 70000 }] }]), "greater than 65535"),
        (GROUP, "ReschedulePolicy", json!({ "Interval": "20s", "Delay": "30s" }), "30s and delay function"),
        (GROUP, "Services", json!([{ "Provider": "nomad" }, { "Name": "b" }]), "Multiple service providers"),
        (GROUP, "Services", json!([{ "Provider": "nomad", "PortLabel": "80", "Checks": [check] }]), "only be set for Consul"),
        (GROUP, "Services", json!([{ "AddressMode": "alloc_ipv6" }]), "no IPv6 address of a group's network"),
        (GROUP, "Services", json!([{ "PortLabel": "p", "Checks": [over_ipv6] }]), "no IPv6 address of a group's network"),
        (TASK, "Name", json!("alloc"), "Task cannot be named"),
        (TASK, "Name", json!(".drover"), "Task cannot be named"),
        (TASK, "DispatchPayload", json!({ "File": "../../../in" }), "escapes allocation directory"),
        (TASK, "Name", json!(".."), "Task cannot be named"),
        (TASK, "Resources", json!({ "Cores": 0 }), "minimum CPU value is 1; got 0"),
        (TASK, "Services", json!([{}, {}]), "is duplicate"),
        (TASK, "Services", json!([{ "AddressMode": "alloc" }]), "cannot use address_mode"),
        (TASK, "Services", json!([{ "PortLabel": "80", "Checks": [check] }]), "cannot use a numeric port 80"),
        (TASK, "Identities", json!([{ "Name": "default" }, { "Name": "default" }]), "Duplicate default identities"),
        (TASK, "Identities", json!([{ "Name": "a" }]), "without an expiration are insecure"),
    ];
    for (place, key, value, part) in cases {
        let answer = super::validated(&json!({ "Job": job(place, key, &value) }).to_string()).to_string();
        assert!(answer.contains(part), "{key} = {value}: {answer}");
    }
}

#[test]
fn defaults_are_filled_in() {
    let restarts =
        json!([{ "CheckRestart": { "Limit": 3 }, "Checks": [{ "CheckRestart": { "Grace": 1 } }] }]);
    #[rustfmt::skip]
    let cases = [
        (JOB, "Priority", json!(0), "", json!(50)),
        (GROUP, "Services", json!([{}]), "/0/Name", json!("name-g")),
        (GROUP, "Services", restarts, "/0/Checks/0/CheckRestart/Limit", json!(3)),
        (TASK, "Artifacts", json!([{ "GetterSource": "a/b.sh", "GetterMode": "file" }]), "/0/RelativeDest", json!("local/b.sh")),
        (TASK, "Artifacts", json!([{ "GetterMode": "" }]), "/0/GetterMode", json!("any")),
        (TASK, "Templates", json!([{ "ChangeMode": "signal" }]), "/0/ChangeSignal", json!("SIGHUP")),
    ];
    for (place, key, value, inside, wanted) in cases {
        let given: api::job::Job = api::json::from_value(&job(place, key, &value)).unwrap();
        let stored = json!(api::job::Job::from(&given.into_model().unwrap()));
        assert_eq!(stored.pointer(&format!("{place}/{key}{inside}")), Some(&wanted), "{key} = {value}");
    }
}
