//! Quotas in the scheduler and in the state machine.

use model::node::{DeviceInstance, NodeDevice};
use model::{EvalStatus, Namespace, Node, Quota};
use serde_json::json;
use state::{Command, Operation, Outcome, State};
use test_cluster::Cluster;

use crate::fixtures::{job, one_node, with_one_node};
use crate::request;

fn limit(cluster: &mut Cluster, limits: serde_json::Value) {
    let spec = json!({"Name": "q", "Limits": [{"Region": "global", "RegionLimit": limits}]});
    let spec: api::quotas::QuotaSpec = api::json::from_value(&spec).unwrap();
    let quota: Box<Quota> = spec.into_model("global", &[]).unwrap().into();
    let namespace = Box::new(Namespace { quota: "q".into(), ..Namespace::built_in() });
    for operation in [Operation::PutQuota { quota }, Operation::PutNamespace { namespace }] {
        cluster.apply(Command::Operate { operation });
    }
}

/// Schedules a job. Returns the versions of all live allocations, and the limits that blocked evaluations name.
fn run(cluster: &mut Cluster, request: &serde_json::Value) -> (Vec<u64>, String) {
    cluster.register(job(request).unwrap());
    cluster.state.check().unwrap();
    let live = cluster.state.allocs().filter(|alloc| !alloc.terminal());
    let blocked = cluster.state.evals().filter(|eval| eval.status == EvalStatus::Blocked);
    let metrics = blocked
        .inspect(|eval| assert_eq!(eval.quota_limit_reached, "q"))
        .flat_map(|eval| eval.failed_tg_allocs.values());
    (
        live.map(|alloc| alloc.job_version).collect(),
        metrics.map(|metric| metric.quota_exhausted.join("; ")).collect(),
    )
}

#[test]
fn an_update_takes_the_share_of_what_it_replaces_and_stops_nothing_in_vain() {
    let mut cluster = with_one_node();
    run(&mut cluster, &request::job("web cpu=100"));
    limit(&mut cluster, json!({"CPU": 150}));
    assert_eq!(
        run(&mut cluster, &request::job("web cpu=151")),
        (vec![0], "cpu exhausted (151 needed > 150 limit)".into())
    );
    assert_eq!(run(&mut cluster, &request::job("web cpu=150")), (vec![2], String::new()));
}

#[test]
fn devices_count_under_the_name_of_their_model() {
    let mut cluster = Cluster::default();
    let mut node = one_node();
    let instances = ["a", "b", "c"].map(|id| DeviceInstance { id: id.into(), healthy: true }).into();
    let (vendor, kind, name) = ("acme".into(), "gpu".into(), "x1".into());
    node.resources.devices.push(NodeDevice { vendor, kind, name, instances, ..NodeDevice::default() });
    cluster.add_node(node);
    limit(&mut cluster, json!({"Devices": [{"Name": "acme/gpu/x1", "Count": 2}]}));
    let mut request = request::job("web count=3");
    request["TaskGroups"][0]["Tasks"][0]["Resources"]["Devices"] = json!([{"Name": "gpu", "Count": 1}]);
    assert_eq!(
        run(&mut cluster, &request),
        (vec![0, 0], "device acme/gpu/x1 exhausted (3 needed > 2 limit)".into())
    );
}

#[test]
fn the_pool_all_counts_in_every_pool_and_usage_survives_a_load() {
    let mut cluster = with_one_node();
    limit(&mut cluster, json!({"NodePools": [{"NodePool": "default", "Count": 1}]}));
    let mut request = request::job("web count=2");
    request["NodePool"] = json!("all");
    assert_eq!(
        run(&mut cluster, &request),
        (vec![0], "count exhausted (2 needed > 1 limit) in node pool default".into())
    );
    let loaded = State::from_rows(cluster.state.rows()).unwrap();
    assert_eq!(loaded.quota_usage("q").total(Some("default"))["count"], 1);
}

#[test]
fn a_system_job_does_not_wait_for_nodes_that_it_cannot_use() {
    let mut cluster = with_one_node();
    cluster.add_node(Node { drivers: [].into(), attributes: [].into(), ..one_node() });
    limit(&mut cluster, json!({"Count": 1}));
    assert_eq!(run(&mut cluster, &request::job("logs type=system")), (vec![0], String::new()));
}

#[test]
fn of_two_plans_from_one_snapshot_only_one_gets_the_rest() {
    let mut cluster = with_one_node();
    limit(&mut cluster, json!({"Count": 1}));
    let decisions = ["a", "b"].map(|id| {
        let key = cluster.submit(job(&request::job(id)).unwrap()).job_key();
        let eval = cluster.state.evals_of_job(&key).next().unwrap().clone();
        cluster.decide(&eval)
    });
    let stale = decisions.map(|decision| {
        assert_eq!(decision.plan.placements.len(), 1);
        let command =
            Command::ApplyPlan { tenure: 1, plan: decision.plan.into(), evals: vec![decision.eval] };
        matches!(cluster.apply(command), Outcome::Plan(result) if result.stale)
    });
    assert_eq!((stale, cluster.state.allocs().count()), ([false, true], 1));
}
