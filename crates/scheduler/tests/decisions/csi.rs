//! Where allocations with CSI volumes go, why they do not, and what their nodes are told.

use model::csi::grant::Verdict;
use model::csi::{Access, ControllerInfo, NodeInfo, PluginInfo, Topology, Trouble, Volume, VolumeKey};
use model::id::{JobKey, NodeId, Seed};
use model::node::volume::VolumeCapability;
use model::{EvalStatus, Job, Node};
use serde_json::json;
use state::{AttachmentChange, AttachmentNews, Command, Operation, Outcome, VolumeChange, VolumeStep};
use test_cluster::Cluster;

use crate::fixtures::{job, one_node};

const ONE: &str = "single-node-writer";
const MANY: &str = "multi-node-multi-writer";
const ONE_OF_MANY: &str = "multi-node-single-writer";
const READERS: &str = "multi-node-reader-only";

fn zone(name: &str) -> Topology {
    Topology { segments: std::collections::BTreeMap::from([("zone".to_owned(), name.to_owned())]).into() }
}

/// A node in zone `a` whose plugin takes two volumes, and is the controller too.
fn with_plugin() -> Node {
    let node =
        Some(NodeInfo { id: "host".into(), max_volumes: 2, topology: Some(zone("a")), ..Default::default() });
    let controller = Some(ControllerInfo { attach: true, read_only_attach: true, ..Default::default() });
    let info =
        PluginInfo { healthy: true, requires_controller: true, node, controller, ..Default::default() };
    let plugins: std::collections::BTreeMap<_, _> = [("p".to_owned(), info)].into();
    Node { csi_controllers: plugins.clone(), csi_nodes: plugins, ..one_node() }
}

fn volume(id: &str, modes: &[&str]) -> Volume {
    let capability =
        |mode: &&str| VolumeCapability { access_mode: (*mode).into(), attachment_mode: "file-system".into() };
    let (namespace, id, plugin_id) = ("default".into(), id.to_owned(), "p".into());
    let capabilities = modes.iter().map(capability).collect();
    Volume {
        namespace,
        external_id: id.clone(),
        id,
        plugin_id,
        capabilities,
        attaches: Some(true),
        ..Default::default()
    }
}

fn put(cluster: &mut Cluster, volume: Volume) -> Outcome {
    let change = VolumeChange::Put { volume: Box::new(volume), cas: 0, seed: Seed(cluster.mint()) };
    let outcome = cluster.apply(Command::Operate { operation: Operation::ChangeVolume { change } });
    cluster.work();
    outcome
}

fn run(cluster: &mut Cluster, id: &str, kind: &str, source: &str, mode: &str) -> JobKey {
    cluster.register(user(id, kind, source, mode))
}

fn user(id: &str, kind: &str, source: &str, mode: &str) -> Job {
    let request = json!({ "Type": "csi", "Source": source, "AccessMode": mode, "AttachmentMode": "file-system", "ReadOnly": mode == READERS });
    let task = json!({ "Name": "t", "Driver": "raw_exec", "Config": { "command": "true" } });
    let group = json!({ "Name": "g", "Volumes": { "data": request }, "Tasks": [task] });
    job(&json!({ "ID": id, "Type": kind, "TaskGroups": [group] })).unwrap()
}

fn reason(cluster: &mut Cluster, id: &str, source: &str, mode: &str) -> String {
    let key = run(cluster, id, "service", source, mode);
    let eval = cluster.state.evals_of_job(&key).find(|eval| eval.status == EvalStatus::Complete).unwrap();
    let reasons = eval.failed_tg_allocs.values().flat_map(|metric| metric.constraint_filtered.keys());
    reasons.cloned().collect::<Vec<_>>().join("; ")
}

fn tell(cluster: &mut Cluster, node: NodeId, news: AttachmentNews) {
    let volume = VolumeKey::new("default", "v");
    let attachment = cluster.state.attachment(&volume, node).map_or(0, |attachment| attachment.create_index);
    let changes = vec![AttachmentChange { volume, node, attachment, news }];
    cluster.apply(Command::Operate { operation: Operation::ChangeAttachments { tenure: 1, changes } });
    cluster.state.check().unwrap();
}

fn mounts(cluster: &Cluster, node: NodeId) -> usize {
    let grants = cluster.state.volumes_for_agent(node).grants;
    grants.iter().filter(|grant| matches!(grant.verdict, Verdict::Mount(_))).count()
}

#[test]
fn each_reason_against_a_node_is_named() {
    let mut cluster = Cluster::default();
    let node = cluster.add_node(with_plugin());
    for id in ["v", "w", "x"] {
        put(&mut cluster, volume(id, &[ONE]));
    }
    put(&mut cluster, Volume { topologies: vec![zone("b")], ..volume("far", &[ONE]) });
    put(&mut cluster, Volume { plugin_id: "q".into(), ..volume("other", &[ONE]) });
    assert_eq!(reason(&mut cluster, "a", "none", ONE), "missing CSI Volume none");
    assert_eq!(reason(&mut cluster, "b", "far", ONE), "did not meet topology requirement");
    assert_eq!(
        reason(&mut cluster, "c", "other", ONE),
        format!("CSI plugin q is missing from client {node}")
    );
    assert_eq!(
        reason(&mut cluster, "d", "v", MANY),
        format!("CSI volume v has no capability {MANY}, file-system")
    );
    assert_eq!(reason(&mut cluster, "e", "v", ONE), "");
    assert_eq!(reason(&mut cluster, "f", "v", ONE), "CSI volume v has exhausted its available writer claims");
    assert_eq!(reason(&mut cluster, "g", "w", ONE), "");
    assert_eq!(
        reason(&mut cluster, "h", "x", ONE),
        format!("CSI plugin p has the maximum number of volumes on client {node}")
    );
}

#[test]
fn a_system_or_sysbatch_job_is_placed_when_its_volume_is_registered() {
    for kind in ["system", "sysbatch"] {
        let mut cluster = Cluster::default();
        cluster.add_node(with_plugin());
        cluster.add_node(one_node());
        let key = run(&mut cluster, "a", kind, "v", MANY);
        assert_eq!(cluster.state.allocs_of_job(&key).count(), 0);
        put(&mut cluster, volume("v", &[MANY]));
        assert_eq!(cluster.state.allocs_of_job(&key).count(), 1, "{kind}");
    }
}

#[test]
fn plans_from_one_snapshot_keep_to_the_limit_of_volumes() {
    let mut cluster = Cluster::default();
    let node = cluster.add_node(with_plugin());
    let plans = ["v", "w", "x"]
        .map(|id| {
            put(&mut cluster, volume(id, &[ONE]));
            id
        })
        .map(|id| {
            let key = cluster.submit(user(id, "service", id, ONE)).job_key();
            let eval = cluster.state.evals_of_job(&key).next().cloned().unwrap();
            Box::new(cluster.decide(&eval).plan)
        });
    for plan in plans {
        cluster.apply(Command::ApplyPlan { tenure: 1, plan, evals: Vec::new() });
    }
    assert_eq!(cluster.state.allocs_of_node(node).count(), 2);
}

#[test]
fn a_reader_gets_the_attachment_for_the_most_writers() {
    let mut cluster = Cluster::default();
    let node = cluster.add_node(with_plugin());
    put(&mut cluster, volume("v", &[READERS, ONE_OF_MANY, MANY]));
    run(&mut cluster, "reader", "service", "v", READERS);
    tell(&mut cluster, node, AttachmentNews::StepIsDue);
    let own = cluster.state.attachment(&VolumeKey::new("default", "v"), node).unwrap();
    assert_eq!((own.capability.access_mode.as_str(), own.asked, own.read_only), (MANY, Access::Write, false));
}

#[test]
fn one_writer_goes_before_the_readers_of_its_node_or_stays_away() {
    for attached_first in [false, true] {
        let mut cluster = Cluster::default();
        let node = cluster.add_node(with_plugin());
        put(&mut cluster, volume("v", &[READERS, ONE_OF_MANY]));
        run(&mut cluster, "reader", "service", "v", READERS);
        if attached_first {
            tell(&mut cluster, node, AttachmentNews::StepIsDue);
        }
        let reason = reason(&mut cluster, "writer", "v", ONE_OF_MANY);
        assert_eq!(reason.contains("is attached for readers"), attached_first, "{reason}");
        tell(&mut cluster, node, AttachmentNews::StepIsDue);
        let own = cluster.state.attachment(&VolumeKey::new("default", "v"), node).unwrap();
        assert_eq!((own.read_only, own.asked == Access::Read), (attached_first, attached_first));
    }
}

#[test]
fn a_writer_joins_a_reader_on_its_node_without_a_second_attachment() {
    let mut cluster = Cluster::default();
    let (node, key) = (cluster.add_node(with_plugin()), VolumeKey::new("default", "v"));
    let attached = |granted| AttachmentNews::Attached { granted, publish_context: Default::default() };
    put(&mut cluster, volume("v", &[READERS, MANY]));
    run(&mut cluster, "reader", "service", "v", READERS);
    tell(&mut cluster, node, AttachmentNews::StepIsDue);
    tell(&mut cluster, node, attached(Access::Read));
    let first = cluster.state.attachment(&key, node).unwrap().create_index;

    let writer = run(&mut cluster, "writer", "service", "v", MANY);
    tell(&mut cluster, node, AttachmentNews::StepIsDue);
    tell(&mut cluster, node, AttachmentNews::AttachFailed(Trouble::new("ControllerPublishVolume", "busy")));
    assert!(matches!(cluster.state.next_volume_step(&key, node), Some(VolumeStep::Attach(_))));
    assert_eq!(mounts(&cluster, node), 1);
    let waits = scheduler::explain::volume_waits(
        &cluster.state,
        cluster.state.allocs_of_job(&writer).map(|alloc| &**alloc),
    );
    assert_eq!(waits, [r#"writer.g[0] on one waits. Volume "v": ControllerPublishVolume: busy"#]);

    tell(&mut cluster, node, attached(Access::Write));
    assert_eq!(
        (mounts(&cluster, node), cluster.state.attachment(&key, node).unwrap().create_index),
        (2, first)
    );
}

#[test]
fn one_disk_cannot_be_registered_under_two_names() {
    let mut cluster = Cluster::default();
    cluster.add_node(with_plugin());
    put(&mut cluster, volume("v", &[ONE]));
    let Outcome::Refused(refusal) =
        put(&mut cluster, Volume { external_id: "v".into(), ..volume("w", &[ONE]) })
    else {
        panic!("the second name is accepted");
    };
    assert_eq!(
        refusal.to_string(),
        "external volume v is already registered as volume v in namespace default"
    );
}

#[test]
fn a_new_version_is_placed_despite_the_old_claim_and_waits_for_its_turn() {
    let mut cluster = Cluster::default();
    cluster.add_node(with_plugin());
    put(&mut cluster, volume("v", &[ONE]));
    let key = run(&mut cluster, "db", "service", "v", ONE);
    cluster.settle();
    let mut changed = (**cluster.state.job(&key).unwrap()).clone();
    changed.task_groups[0].tasks[0].env.insert("RELEASE".into(), "2".into());
    cluster.register(changed);
    let waits = scheduler::explain::volume_waits(
        &cluster.state,
        cluster.state.allocs_of_job(&key).map(|alloc| &**alloc),
    );
    assert!(matches!(&waits[..], [only] if only.contains("waiting for its turn")), "{waits:?}");
}
