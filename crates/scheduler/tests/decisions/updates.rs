//! Which updates are in place, destructive or tried with canaries, mostly by Nomad's recorded plan annotations.

use std::collections::BTreeMap;

use model::Job;
use serde_json::{Value, json};
use state::Command;
use state::command::Seed;
use test_cluster::Cluster;

use crate::fixtures::{job, one_node, with_one_node};

const CASES: &str = include_str!("../../../../tests/vectors/jobdiff.json");

/// Cases in which Drover differs, with the reason.
const DIFFERENT: [(&str, &str); 4] = [
    ("nomad check: add", "a new check keeps to max_parallel"),
    ("update canary, env and count down", "a lower count waits for the promotion of its canaries"),
    ("update canary more than count", "one placement more is counted there than is made"),
    ("sysbatch constraint away", "the count there falls below zero"),
];

/// Counts that are not 0, by group.
type Counts = BTreeMap<String, BTreeMap<String, u64>>;

fn recorded(case: &Value) -> Counts {
    let groups = case["updates"].as_object().cloned().unwrap_or_default();
    let counts = |updates: &Value| {
        let updates = updates.as_object().into_iter().flatten();
        updates
            .map(|(name, count)| (name.clone(), count.as_u64().unwrap_or(0)))
            .filter(|(_, n)| *n > 0)
            .collect()
    };
    groups.iter().map(|(group, updates)| (group.clone(), counts(updates))).collect()
}

/// The counts other than zero that `job plan` would show for a job, by group.
fn annotations(cluster: &mut Cluster, job: Job) -> BTreeMap<String, BTreeMap<String, u64>> {
    let annotations = cluster.preview(job).eval.plan_annotations.unwrap_or_default();
    let shown = api::evaluations::Annotations::from(&annotations);
    let shown = serde_json::to_value(&shown.desired_tg_updates).expect("counts are JSON");
    let counts = |updates: &Value| {
        let updates = updates.as_object().into_iter().flatten();
        let counts = updates.map(|(name, count)| (name.clone(), count.as_u64().unwrap_or(0)));
        counts.filter(|(_, count)| *count > 0).collect()
    };
    let groups = shown.as_object().into_iter().flatten();
    groups.map(|(group, updates)| (group.clone(), counts(updates))).collect()
}

#[test]
fn update_annotations_match_nomad() {
    let cases: Vec<Value> = serde_json::from_str(CASES).expect("the vectors are JSON");
    let mut bad = Vec::new();
    let mut looked_at = 0;
    for case in &cases {
        let name = case["name"].as_str().unwrap_or_default();
        let mut cluster = with_one_node();
        let old = Some(&case["old"]).filter(|old| !old.is_null());
        let (old, new) = (old.map(job), job(&case["new"]));
        let (Some(new), true) = (new, old.as_ref().is_none_or(Option::is_some)) else {
            continue;
        };
        looked_at += 1;
        if let Some(old) = old.flatten() {
            cluster.register(old);
            if case["running"] == true {
                cluster.settle();
            }
        }
        let got = annotations(&mut cluster, new);
        let want = recorded(case);
        let known = DIFFERENT.iter().any(|(different, _)| *different == name);
        if (got != want) != known {
            bad.push(format!("{name}\n   want {want:?}\n   got  {got:?}"));
        }
    }
    assert!(bad.is_empty(), "{} of {looked_at}\n{}", bad.len(), bad.join("\n"));
}

#[test]
fn a_new_count_gets_no_canaries_for_a_node_that_has_changed() {
    let web = |count: u64, rack: &str| {
        let rack = json!({"LTarget": "${meta.rack}", "Operand": "=", "RTarget": rack});
        let task = json!({"Name": "t", "Driver": "raw_exec"});
        let group = json!({"Name": "g", "Count": count, "Update": {"Canary": 1}, "Tasks": [task]});
        job(&json!({"ID": "web", "Constraints": [rack], "TaskGroups": [group]})).unwrap()
    };
    let mut cluster = Cluster::default();
    let id = cluster.add_node(one_node());
    cluster.register(web(2, "r1"));
    cluster.settle();
    assert_eq!(annotations(&mut cluster, web(1, "r2"))["g"].get("Canary"), Some(&1));

    let mut node = Box::new((**cluster.state.node(id).unwrap()).clone());
    node.meta.insert("rack".into(), "r2".into());
    let seed = Seed(cluster.mint());
    cluster.apply(Command::RegisterNode { node, seed });
    cluster.add_node(one_node());
    let moved = [("DestructiveUpdate".into(), 1), ("Stop".into(), 1)];
    assert_eq!(annotations(&mut cluster, web(1, "r1"))["g"], moved.into());
}

#[test]
fn new_checks_reach_the_allocations_in_turns_and_without_a_restart() {
    for kind in ["service", "system"] {
        let web = |path: &str, tag: &str| {
            let seconds = 5_000_000_000_i64;
            let check = json!({"Type": "http", "Path": path, "Interval": seconds, "Timeout": seconds});
            let service = json!({"Name": "web", "PortLabel": "http", "Tags": [tag], "Checks": [check], "Provider": "nomad"});
            let group = json!({
                "Name": "g",
                "Count": if kind == "service" { 3 } else { 1 },
                "Update": {"MaxParallel": 1},
                "Networks": [{"DynamicPorts": [{"Label": "http"}]}],
                "Services": [service],
                "Tasks": [{"Name": "t", "Driver": "raw_exec"}],
            });
            job(&json!({"ID": "web", "Type": kind, "TaskGroups": [group]})).unwrap()
        };
        let mut cluster = with_one_node();
        cluster.add_node(one_node());
        cluster.add_node(one_node());
        let key = cluster.register(web("/health", "a"));
        cluster.settle();
        assert_eq!(annotations(&mut cluster, web("/health", "b"))["g"]["InPlaceUpdate"], 3, "{kind}");

        let updated = |cluster: &Cluster| {
            cluster.state.allocs_of_job(&key).filter(|alloc| alloc.job_version == 1).count()
        };
        // The second evaluation finds the first allocation unproven.
        for _ in 0..2 {
            cluster.register(web("/ready", "a"));
            assert_eq!(updated(&cluster), 1, "{kind}");
        }
        for expected in [2, 3] {
            let new = Vec::from_iter(
                cluster.state.allocs_of_job(&key).filter(|alloc| alloc.job_version == 1).cloned(),
            );
            for alloc in new {
                let id = model::service_registration::registration_id(alloc.id, "group-g", "web", "http");
                let service =
                    model::ServiceRegistration { id, service_name: "web".into(), ..Default::default() };
                cluster.report(model::AllocUpdate {
                    id: alloc.id,
                    client_status: alloc.client_status,
                    healthy: Some(true),
                    deployment_id: alloc.deployment_id,
                    services: Some(vec![service]),
                    ..Default::default()
                });
            }
            cluster.register(web("/ready", "a"));
            assert_eq!(updated(&cluster), expected, "{kind}");
        }
        assert_eq!(cluster.state.allocs_of_job(&key).count(), 3, "{kind}");
    }
}
