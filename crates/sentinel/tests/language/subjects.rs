//! The form in which policies see a subject, and that they cannot change it for each other.

use std::collections::BTreeMap;

use sentinel::{Policy, Subject};
use serde::Serialize;

use crate::{NOW_NS, job};

#[derive(Serialize)]
#[serde(rename_all = "PascalCase")]
struct Sample {
    #[serde(rename = "ParentID")]
    parent_id: u64,
    #[serde(rename = "CSIPluginConfig")]
    plugin: Option<bool>,
    l_target: &'static str,
    meta: BTreeMap<&'static str, f64>,
}

#[test]
fn fields_are_in_snake_case_and_keys_stay_as_written() {
    let mut subject = Subject::default();
    let sample = Sample { parent_id: 7, plugin: None, l_target: "", meta: [("OwnerID", 1.5)].into() };
    subject.add("it", &sample).unwrap();
    let wanted = r#"{"parent_id": 7, "csi_plugin_config": null, "l_target": "", "meta": {"OwnerID": 1.5}}"#;
    let policy = Policy::parse(&format!("main = it == {wanted}")).unwrap();
    assert_eq!(policy.evaluate(&mut subject, NOW_NS), Ok(()));
    assert!(policy.mentions("it") && !policy.mentions("job"));
}

#[test]
fn what_a_policy_changes_is_undone() {
    let source = r#"
        untouched = job.id is "shop" and job.datacenters is ["dc1"] and job.task_groups is not empty
        append(job.datacenters, "dc2")
        job.datacenters[0] = "dc0"
        job["id"] = job.id + "!"
        delete(job, "task_groups")
        main = untouched and job is {"id": "shop!", "datacenters": ["dc0", "dc2"]}
    "#;
    let (policy, mut subject) = (Policy::parse(source).unwrap(), job());
    for _ in 0..2 {
        assert_eq!(policy.evaluate(&mut subject, NOW_NS), Ok(()));
    }
}
