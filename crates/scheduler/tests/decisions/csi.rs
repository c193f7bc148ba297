//! Where allocations with CSI volumes go, why they do not, and what their nodes are told.

use model::csi::grant::Verdict;
use model::csi::{Access, ControllerInfo, NodeInfo, PluginInfo, Topology, Trouble, Volume, VolumeKey};
use model::id::{JobKey, NodeId, Seed};
use model::node::volume::VolumeCapability;
use model::{EvalStatus, Job, Node};
use serde_json::json;
use state::{AttachmentChange, AttachmentNews, Command, Operation, Outcome, VolumeChange, VolumeStep};

use crate::cluster::{Cluster, job, one_node};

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

impl Cluster {
    fn put(&mut self, volume: Volume) -> Outcome {
        let change = VolumeChange::Put { volume: Box::new(volume), cas: 0, seed: Seed(self.mint()) };
        let outcome = self.apply(Command::Operate { operation: Operation::ChangeVolume { change } });
        self.work();
        outcome
    }

    fn run(&mut self, id: &str, kind: &str, source: &str, mode: &str) -> JobKey {
        self.register(Self::user(id, kind, source, mode))
    }

    fn user(id: &str, kind: &str, source: &str, mode: &str) -> Job {
        let request = json!({ "Type": "csi", "Source": source, "AccessMode": mode, "AttachmentMode": "file-system", "ReadOnly": mode == READERS });
        let task = json!({ "Name": "t", "Driver": "raw_exec", "Config": { "command": "true" } });
        let group = json!({ "Name": "g", "Volumes": { "data": request }, "Tasks": [task] });
        job(&json!({ "ID": id, "Type": kind, "TaskGroups": [group] })).unwrap()
    }

    fn reason(&mut self, id: &str, source: &str, mode: &str) -> String {
        let key = self.run(id, "service", source, mode);
        let eval = self.state.evals_of_job(&key).find(|eval| eval.status == EvalStatus::Complete).unwrap();
        let reasons = eval.failed_tg_allocs.values().flat_map(|metric| metric.constraint_filtered.keys());
        reasons.cloned().collect::<Vec<_>>().join("; ")
    }

    fn tell(&mut self, node: NodeId, news: AttachmentNews) {
        let volume = VolumeKey::new("default", "v");
        let attachment = self.state.attachment(&volume, node).map_or(0, |attachment| attachment.create_index);
        let changes = vec![AttachmentChange { volume, node, attachment, news }];
        self.apply(Command::Operate { operation: Operation::ChangeAttachments { tenure: 1, changes } });
        self.state.check().unwrap();
    }

    fn mounts(&self, node: NodeId) -> usize {
        let grants = self.state.volumes_for_agent(node).grants;
        grants.iter().filter(|grant| matches!(grant.verdict, Verdict::Mount(_))).count()
    }
}

#[test]
fn each_reason_against_a_node_is_named() {
    let mut cluster = Cluster::default();
    let node = cluster.add_node(with_plugin());
    for id in ["v", "w", "x"] {
        cluster.put(volume(id, &[ONE]));
    }
    cluster.put(Volume { topologies: vec![zone("b")], ..volume("far", &[ONE]) });
    cluster.put(Volume { plugin_id: "q".into(), ..volume("other", &[ONE]) });
    assert_eq!(cluster.reason("a", "none", ONE), "missing CSI Volume none");
    assert_eq!(cluster.reason("b", "far", ONE), "did not meet topology requirement");
    assert_eq!(cluster.reason("c", "other", ONE), format!("CSI plugin q is missing from client {node}"));
    assert_eq!(cluster.reason("d", "v", MANY), format!("CSI volume v has no capability {MANY}, file-system"));
    assert_eq!(cluster.reason("e", "v", ONE), "");
    assert_eq!(cluster.reason("f", "v", ONE), "CSI volume v has exhausted its available writer claims");
    assert_eq!(cluster.reason("g", "w", ONE), "");
    assert_eq!(
        cluster.reason("h", "x", ONE),
        format!("CSI plugin p has the maximum number of volumes on client {node}")
    );
}

#[test]
fn a_system_or_sysbatch_job_is_placed_when_its_volume_is_registered() {
    for kind in ["system", "sysbatch"] {
        let mut cluster = Cluster::default();
        cluster.add_node(with_plugin());
        cluster.add_node(one_node());
        let key = cluster.run("a", kind, "v", MANY);
        assert_eq!(cluster.state.allocs_of_job(&key).count(), 0);
        cluster.put(volume("v", &[MANY]));
        assert_eq!(cluster.state.allocs_of_job(&key).count(), 1, "{kind}");
    }
}

#[test]
fn plans_from_one_snapshot_keep_to_the_limit_of_volumes() {
    let mut cluster = Cluster::default();
    let node = cluster.add_node(with_plugin());
    let plans = ["v", "w", "x"]
        .map(|id| {
            cluster.put(volume(id, &[ONE]));
            id
        })
        .map(|id| {
            let key = cluster.submit(Cluster::user(id, "service", id, ONE));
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
    cluster.put(volume("v", &[READERS, ONE_OF_MANY, MANY]));
    cluster.run("reader", "service", "v", READERS);
    cluster.tell(node, AttachmentNews::StepIsDue);
    let own = cluster.state.attachment(&VolumeKey::new("default", "v"), node).unwrap();
    assert_eq!((own.capability.access_mode.as_str(), own.asked, own.read_only), (MANY, Access::Write, false));
}

#[test]
fn one_writer_goes_before_the_readers_of_its_node_or_stays_away() {
    for attached_first in [false, true] {
        let mut cluster = Cluster::default();
        let node = cluster.add_node(with_plugin());
        cluster.put(volume("v", &[READERS, ONE_OF_MANY]));
        cluster.run("reader", "service", "v", READERS);
        if attached_first {
            cluster.tell(node, AttachmentNews::StepIsDue);
        }
        let reason = cluster.reason("writer", "v", ONE_OF_MANY);
        assert_eq!(reason.contains("is attached for readers"), attached_first, "{reason}");
        cluster.tell(node, AttachmentNews::StepIsDue);
        let own = cluster.state.attachment(&VolumeKey::new("default", "v"), node).unwrap();
        assert_eq!((own.read_only, own.asked == Access::Read), (attached_first, attached_first));
    }
}

#[test]
fn a_writer_joins_a_reader_on_its_node_without_a_second_attachment() {
    let mut cluster = Cluster::default();
    let (node, key) = (cluster.add_node(with_plugin()), VolumeKey::new("default", "v"));
    let attached = |granted| AttachmentNews::Attached { granted, publish_context: Default::default() };
    cluster.put(volume("v", &[READERS, MANY]));
    cluster.run("reader", "service", "v", READERS);
    cluster.tell(node, AttachmentNews::StepIsDue);
    cluster.tell(node, attached(Access::Read));
    let first = cluster.state.attachment(&key, node).unwrap().create_index;

    let writer = cluster.run("writer", "service", "v", MANY);
    cluster.tell(node, AttachmentNews::StepIsDue);
    cluster.tell(node, AttachmentNews::AttachFailed(Trouble::new("ControllerPublishVolume", "busy")));
    assert!(matches!(cluster.state.next_volume_step(&key, node), Some(VolumeStep::Attach(_))));
    assert_eq!(cluster.mounts(node), 1);
    let waits = scheduler::explain::volume_waits(
        &cluster.state,
        cluster.state.allocs_of_job(&writer).map(|alloc| &**alloc),
    );
    assert_eq!(waits, [r#"writer.g[0] on one waits. Volume "v": ControllerPublishVolume: busy"#]);

    cluster.tell(node, attached(Access::Write));
    assert_eq!(
        (cluster.mounts(node), cluster.state.attachment(&key, node).unwrap().create_index),
        (2, first)
    );
}

#[test]
fn one_disk_cannot_be_registered_under_two_names() {
    let mut cluster = Cluster::default();
    cluster.add_node(with_plugin());
    cluster.put(volume("v", &[ONE]));
    let Outcome::Refused(refusal) = cluster.put(Volume { external_id: "v".into(), ..volume("w", &[ONE]) })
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
    cluster.put(volume("v", &[ONE]));
    let key = cluster.run("db", "service", "v", ONE);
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
