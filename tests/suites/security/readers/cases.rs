//! Single requests that no seed may leave out, and what a caller must not do, which no marker shows.

use serde_json::{Value, json};
use tests::csi;

use super::callers::holding;
use super::objects::{SHARED, plain_job, waiting_job, with};
use super::world::World;

const FOREIGN: &str = "in the namespace that already has";

/// A token with some capabilities in one namespace, where it sends its requests.
struct Holder<'a> {
    world: &'a World,
    namespace: &'a str,
    token: String,
}

pub(super) async fn a_report_has_values_only_for_a_reader(world: &World) {
    let scale = json!({ "Count": 2, "Target": { "Group": "g" } });
    for (level, status) in [("hard-mandatory", 500), ("advisory", 200)] {
        world.set_policies(level).await;
        for rights in [&["scale-job"][..], &["scale-job", "read-job"]] {
            let holder = Holder::of(world, &world.team, rights).await;
            let shown = holder.gets("PUT /v1/job/web/scale?", &scale, status, "Result: false").await;
            assert_eq!(shown.is_empty(), rights.len() == 1, "{shown:?}");
        }
    }
    let watcher = Holder::of(world, &world.team, &["read-job-scaling"]).await;
    assert_eq!(
        watcher.gets("GET /v1/job/scaled/scale?", &Value::Null, 200, "Result: false").await,
        ["namespace.Name"]
    );
}

pub(super) async fn dependencies_are_named_only_to_a_reader(world: &World) {
    let [cycle, orphan] =
        [("last", "web"), ("orphan", "none")].map(|(id, on)| json!({ "Job": waiting_job(id, on) }));
    for rights in [&["submit-job"][..], &["submit-job", "read-job"]] {
        let (holder, reads) = (Holder::of(world, &world.team, rights).await, rights.len() == 2);
        let shown = holder.gets("PUT /v1/jobs?", &cycle, 500, "would form a cycle").await;
        assert_eq!(shown.contains(&"job.ID"), reads);
        let (status, text) =
            world.ask(&holder.token, &format!("PUT /v1/jobs?namespace={}", world.team), &orphan).await;
        assert_eq!((status, text.contains("does not exist")), (200, reads), "{text}");
    }
}

pub(super) async fn storage_stays_with_its_namespace(world: &World) {
    let blue = Holder::of(world, "blue", &["csi-write-volume", "list-jobs"]).await;
    let (line, body) = ("PUT /v1/volume/csi/own/create", volume("own", json!({ "Namespace": "blue" })));
    assert_eq!(world.ask(&blue.token, line, &body).await.0, 200, "only the body names the namespace");
    assert!(
        blue.gets("GET /v1/volumes/external?plugin_id=dirs&", &Value::Null, 200, "\"own\"").await.is_empty()
    );
    for field in ["CloneID", "SnapshotID", "Name"] {
        blue.gets("PUT /v1/volume/csi/copy/create?", &volume("copy", json!({ field: "data" })), 403, FOREIGN)
            .await;
    }
    let alias = volume("alias", json!({ "ExternalID": "data" }));
    assert!(blue.gets("PUT /v1/volumes?", &alias, 500, "already registered").await.is_empty());
    blue.gets("DELETE /v1/volumes/snapshot?plugin_id=dirs&snapshot_id=data&", &Value::Null, 403, FOREIGN)
        .await;

    // A plugin that attaches nothing lets two volumes share their storage.
    world.cluster.put(0, "/v1/jobs", &world.storage.plugin_job("dirs-node", "node")).await.unwrap();
    crate::setups::tasks::until(&world.cluster, "/v1/plugin/csi/dirs-node", |plugin| {
        plugin["NodesHealthy"] == 1
    })
    .await;
    let share = volume("share", json!({ "PluginID": "dirs-node" }));
    world.put("/v1/volumes", &share).await;
    blue.gets("PUT /v1/volumes?", &share, 403, FOREIGN).await;
    world.cluster.put(0, "/v1/volumes?namespace=blue", &share).await.unwrap();
    blue.gets("PUT /v1/volumes?", &share, 200, "").await;
    assert!(
        blue.gets("DELETE /v1/volume/csi/share/delete?", &Value::Null, 500, "the same data").await.is_empty()
    );
}

pub(super) async fn a_snapshot_stays_with_its_namespace(world: &World) {
    let rights = ["csi-write-volume", "csi-list-volume"];
    let (team, blue) =
        (Holder::of(world, &world.team, &rights).await, Holder::of(world, "blue", &rights).await);
    team.gets("PUT /v1/volume/csi/gone/create?", &volume("gone", json!({})), 200, "").await;
    let snapshots =
        [("gone", "kept"), ("data", "made")].map(|(of, name)| json!({ "SourceVolumeID": of, "Name": name }));
    team.gets("PUT /v1/volumes/snapshot?", &json!({ "Snapshots": snapshots }), 200, "").await;
    team.gets("DELETE /v1/volume/csi/gone/delete?", &Value::Null, 200, "").await;
    // The servers have no record of a snapshot that the provider's own tools have made.
    for dir in ["state", "data"].map(|name| world.storage.dir.join(name)) {
        std::fs::rename(dir.join("made"), dir.join("unrecorded")).unwrap();
    }
    let list = "GET /v1/volumes/snapshot?plugin_id=dirs&";
    for id in ["kept", "unrecorded"] {
        let copy = volume(&format!("of-{id}"), json!({ "SnapshotID": id }));
        let delete = format!("DELETE /v1/volumes/snapshot?plugin_id=dirs&snapshot_id={id}&");
        blue.gets(list, &Value::Null, 200, "\"Snapshots\":[]").await;
        team.gets(list, &Value::Null, 200, id).await;
        for (holder, status, part) in [(&blue, 403, FOREIGN), (&team, 200, "")] {
            holder.gets("PUT /v1/volume/csi/copy/create?", &copy, status, part).await;
            holder.gets(&delete, &Value::Null, status, part).await;
        }
    }
}

pub(super) async fn validation_tells_an_outsider_nothing_of_a_stored_count(world: &World) {
    let token = world.token(&holding("blue", &["submit-job"])).await;
    let mut answers = Vec::new();
    for id in ["web", "unknown"] {
        let mut job = plain_job(id);
        let scaled = json!({ "Count": null, "Scaling": { "Min": 0, "Max": 9, "Policy": { "check": [] } } });
        let large = json!({ "Name": "large", "Count": 100_000 });
        job["TaskGroups"] = json!([scaled, large].map(|more| with(&job["TaskGroups"][0], more)));
        let line = format!("PUT /v1/jobs?namespace={}", world.team);
        let (_, text) = world.ask(&token, &line, &json!({ "Job": job })).await;
        answers.push(text.split_once('\n').unwrap().1.to_owned());
    }
    assert!(answers[0] == answers[1] && answers[0].contains("100000"), "{answers:?}");
}

pub(super) async fn moves_need_the_right_to_read(world: &World) {
    let moves = json!({ "Moves": [{ "Namespace": world.team, "JobID": "web" }] });
    for (rights, status) in [(&["alloc-lifecycle"][..], 403), (&["alloc-lifecycle", "read-job"], 200)] {
        let token = world.token(&(holding(&world.team, rights) + "\noperator { policy = \"write\" }")).await;
        assert_eq!(world.ask(&token, "PUT /v1/operator/rebalance", &moves).await.0, status);
    }
}

fn volume(id: &str, more: Value) -> Value {
    json!({ "Volumes": [with(&csi::volume(id, "dirs", SHARED), more)] })
}

impl<'a> Holder<'a> {
    async fn of(world: &'a World, namespace: &'a str, capabilities: &[&str]) -> Holder<'a> {
        Holder { world, namespace, token: world.token(&holding(namespace, capabilities)).await }
    }

    /// Expects a status and a part of the answer. Returns the fields whose markers that has.
    async fn gets(&self, line: &str, body: &Value, status: u16, part: &str) -> Vec<&'a str> {
        let answer = self.world.ask(&self.token, &format!("{line}namespace={}", self.namespace), body).await;
        assert!(answer.0 == status && answer.1.contains(part), "{line} {body}: {answer:?}");
        Vec::from_iter(self.world.markers.found_in(&answer.1))
    }
}
