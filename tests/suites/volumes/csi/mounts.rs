//! The life of a mount: the order of calls, sharing, waits, refusals, expansion and block devices.

use std::fs;
use std::process::Command;

use require::require_some;
use serde_json::{Value, json};
use tests::csi::{DOWN, UP, user_job, volume};

use super::site::{ONE_WRITER, SIGN, Site, contain, events, group};

const INVALID_ARGUMENT: &str = "fail 3";
const NOT_FOUND: &str = "fail 5";
const UNAVAILABLE: &str = "fail 14";

fn waits_for(step: &str) -> impl Fn(&Value) -> bool {
    move |alloc| {
        events(alloc).last().is_some_and(|last| last.starts_with("Waiting for Volume") && last.contains(step))
    }
}

pub(super) async fn calls_come_in_order_and_secrets_stay_with_the_plugin(site: &Site) {
    let mut secret = volume("secret[0]", "dirs", ONE_WRITER);
    secret["Secrets"] = json!({ "key": "hush-1", "quoted": "hush\"\nhush" });
    site.create(&secret).await;
    site.fault("Stage", "secret[0]", UNAVAILABLE);
    let mut job = user_job("secret", "secret", ONE_WRITER, SIGN);
    let request = &mut group(&mut job)["Volumes"]["v"];
    (request["PerAlloc"], request["MountOptions"]) =
        (json!(true), json!({ "MountFlags": ["password=hush-2"] }));
    site.submit(&job).await;
    let told = events(&site.alloc("secret", waits_for("NodeStageVolume: UNAVAILABLE")).await).concat();
    assert!(told.contains("[REDACTED]") && !told.contains("hush"), "{told}");
    site.fault("Stage", "secret[0]", "");
    site.signed("secret", "secret[0]", 1).await;
    assert_eq!(site.story("secret[0]"), UP);
    assert!(
        site.storage
            .steps("secret[0]")
            .iter()
            .all(|step| ["hush-1", "hush-2"].iter().all(|text| step.request.contains(text)))
    );
    let mut grep = Command::new("grep");
    let found = grep
        .args(["-rlF", "-D", "skip", "--exclude-dir=node", "hush-"])
        .arg(site.cluster.data_dir(1))
        .output()
        .unwrap();
    assert!(found.stdout.is_empty() && !site.cluster.log(1).contains("hush"), "{found:?}");
    site.stop("secret").await;
    site.released("secret[0]").await;
    assert_eq!(site.story("secret[0]"), [UP, DOWN].concat());
    assert_eq!(fs::read_dir(site.storage.data("secret[0]")).unwrap().count(), 1);
    assert!(!site.cluster.data_dir(1).join("client/csi/node/dirs/staging/default/secret[0]").exists());
}

pub(super) async fn readers_and_writers_share_one_staging(site: &Site) {
    let mode = "multi-node-multi-writer";
    site.create(&volume("shared", "dirs", mode)).await;
    site.submit(&user_job("writer", "shared", mode, SIGN)).await;
    let writer = site.signed("writer", "shared", 1).await;
    let mut reader = user_job("reader", "shared", mode, "echo $(ls /data) $(touch /data/new 2>&1)");
    group(&mut reader)["Volumes"]["v"]["ReadOnly"] = json!(true);
    site.submit(&reader).await;
    let said = site.output("reader").await;
    assert!(said.starts_with(writer["ID"].as_str().unwrap()) && said.contains("Read-only"), "{said}");
    site.stop("writer").await;
    site.alloc_in("writer", "complete").await;
    assert_eq!(site.story("shared"), ["Attach", "Stage", "Publish", "Publish", "Unpublish"]);
    site.stop("reader").await;
    site.released("shared").await;
}

pub(super) async fn a_large_volume_in_many_blocks_keeps_the_session(site: &Site) {
    let mode = "multi-node-multi-writer";
    let mut large = volume("large", "dirs", mode);
    large["Secrets"] = json!({ "key": "x".repeat(60_000) });
    site.create(&large).await;
    let mut job = user_job("large", "large", mode, SIGN);
    let blocks = &mut group(&mut job)["Volumes"];
    for name in (1..300).map(|number| format!("block{number}")) {
        blocks[&name] = blocks["v"].clone();
        blocks[&name]["Name"] = json!(name);
    }
    site.submit(&job).await;
    site.signed("large", "large", 1).await;
    site.stop("large").await;
    site.released("large").await;
    assert_eq!(site.story("large"), [UP, DOWN].concat());
}

pub(super) async fn a_writer_follows_or_joins_a_reader(site: &Site) {
    for (name, mode, writer) in
        [("follows", ONE_WRITER, "follows"), ("joins", "multi-node-multi-writer", "joiner")]
    {
        site.create(&volume(name, "dirs", mode)).await;
        let mut reader = user_job(name, name, mode, "true");
        group(&mut reader)["Volumes"]["v"]["ReadOnly"] = json!(true);
        site.submit(&reader).await;
        site.alloc_in(name, "running").await;
        site.submit(&user_job(writer, name, mode, SIGN)).await;
        site.signed(writer, name, 1).await;
        site.stop(name).await;
        site.stop(writer).await;
        site.released(name).await;
    }
}

pub(super) async fn a_wait_is_explained_on_the_way_up_and_down(site: &Site) {
    site.fault("Attach", "slow", UNAVAILABLE);
    site.fault("Publish", "slow", UNAVAILABLE);
    // The mount is still there, so this answer does not count as success.
    site.fault("Unstage", "slow", NOT_FOUND);
    site.create_and_use("slow").await;
    site.alloc(
        "slow",
        waits_for("Volume \"slow\": ControllerPublishVolume: UNAVAILABLE: the storage says no"),
    )
    .await;
    site.fault("Attach", "slow", "");
    site.called("slow", "Publish", "fail", 3).await;
    let waiting = site.alloc("slow", waits_for("NodePublishVolume: UNAVAILABLE")).await;
    // On a busy machine, there are also events about calls that took long.
    let told = events(&waiting);
    assert!(told.array_windows().all(|[one, next]| one != next), "a repeated refusal is told once: {told:?}");
    assert_eq!(waiting["TaskStates"]["main"]["Events"][told.len() - 1]["Details"]["volume"], "slow");
    site.fault("Publish", "slow", "hang");
    site.alloc("slow", waits_for("NodePublishVolume: the plugin has not answered")).await;
    site.fault("Publish", "slow", "");
    site.signed("slow", "slow", 1).await;
    site.stop("slow").await;
    let stopping = site.alloc("slow", waits_for("NodeUnstageVolume: NOT_FOUND")).await;
    assert_eq!(
        (&stopping["ClientStatus"], &stopping["TaskStates"]["main"]["State"]),
        (&json!("running"), &json!("dead"))
    );
    let collect = format!("/v1/client/allocation/{}/gc", stopping["ID"].as_str().unwrap());
    assert!(site.cluster.get(1, &collect).await.unwrap_err().to_string().contains("not eligible"));
    assert!(site.storage.is_attached("slow"));
    site.fault("Unstage", "slow", "");
    assert_eq!(
        events(&site.alloc_in("slow", "complete").await).last().unwrap(),
        "Volume: Volumes are unmounted"
    );
    site.released("slow").await;
}

pub(super) async fn a_refusal_fails_the_allocation_and_is_undone(site: &Site) {
    site.fault("Publish", "refused", INVALID_ARGUMENT);
    // Nothing is mounted there, so this answer counts as success.
    site.fault("Unpublish", "refused", NOT_FOUND);
    for (name, words) in [("refused", "INVALID_ARGUMENT: the storage says no"), ("linked", "symbolic link")] {
        let mut refused = volume(name, "dirs", ONE_WRITER);
        if name == "linked" {
            refused["Parameters"] = json!({ "link": site.storage.dir });
        }
        site.create(&refused).await;
        let mut job = user_job(name, name, ONE_WRITER, SIGN);
        group(&mut job)["ReschedulePolicy"] = json!({ "Attempts": 0, "Unlimited": false });
        site.submit(&job).await;
        let told = events(&site.alloc_in(name, "failed").await).concat();
        assert!(told.contains(words) && !told.contains("Started"), "{told}");
        site.released(name).await;
    }
    assert_eq!(site.story("refused"), ["Attach", "Stage", "Unstage", "Detach"]);
}

pub(super) async fn a_volume_grows_and_is_copied(site: &Site) {
    site.create_and_use("grows").await;
    let alloc = site.signed("grows", "grows", 1).await;
    let mut larger = volume("grows", "dirs", ONE_WRITER);
    for times in [1, 2] {
        larger["RequestedCapacityMin"] = json!(times << 20);
        site.create(&larger).await;
        site.called("grows", "NodeExpand", "ok", times).await;
    }
    let snapshot =
        json!({ "Snapshots": [{ "PluginID": "dirs", "SourceVolumeID": "grows", "Name": "snap" }] });
    site.cluster.put(0, "/v1/volumes/snapshot", &snapshot).await.unwrap();
    let listed = site.cluster.get(0, "/v1/volumes/snapshot?plugin_id=dirs").await.unwrap();
    assert_eq!(
        (&listed["Snapshots"][0]["ID"], &listed["Snapshots"][0]["SizeBytes"]),
        (&json!("snap"), &json!(2 << 20))
    );
    let mut copy = volume("copy", "dirs", ONE_WRITER);
    copy["SnapshotID"] = json!("snap");
    site.create(&copy).await;
    assert!(site.storage.data("copy").join(alloc["ID"].as_str().unwrap()).exists());
    site.stop("grows").await;
    site.released("grows").await;
    assert_eq!(site.storage.calls("grows").iter().filter(|call| call.call == "NodeExpand").count(), 2);

    let refused = async |verb: &str, volume: Value| {
        let (path, body) = (format!("/v1/volume/csi/other{verb}"), json!({ "Volumes": [volume] }));
        site.cluster.put(0, &path, &body).await.unwrap_err().to_string()
    };
    let mut other = volume("other", "dirs", "multi-node-single-writer");
    other["ExternalID"] = json!("snap");
    assert!(refused("", other).await.contains("does not confirm multi-node-single-writer"));
    let mut other = volume("other", "dirs", ONE_WRITER);
    other["CloneID"] = json!("copy");
    assert!(refused("/create", other).await.contains("clon"));

    let mut other = volume("other", "dirs", "multi-node-multi-writer");
    other["ExternalID"] = json!("forgotten");
    assert!(refused("", other.clone()).await.contains("-trust-id"));
    for (id, query, warning) in
        [("forgotten", "?trust_id=true", "NOT_FOUND"), ("snap", "", "does not confirm")]
    {
        other["ExternalID"] = json!(id);
        let (path, body) = (format!("/v1/volume/csi/other{query}"), json!({ "Volumes": [other] }));
        let answer = site.cluster.put(0, &path, &body).await.unwrap();
        assert!(answer["Warnings"].as_str().unwrap().contains(warning), "{answer}");
        crate::setups::servers::attempt(&site.cluster, 0, &["volume", "deregister", "other"]).unwrap();
    }
}

/// A loop device, which is given back when this is dropped.
struct Disk(String);

impl Drop for Disk {
    fn drop(&mut self) {
        // A test that is ending can do nothing about a failure.
        let _ = Command::new("losetup").args(["-d", &self.0]).status();
    }
}

pub(super) async fn a_block_device_reaches_exec_and_docker(site: &Site) {
    let image = site.storage.dir.join("disk");
    fs::write(&image, "on the disk\n".repeat(1024)).unwrap();
    let made = Command::new("losetup")
        .args(["-f", "--show"])
        .arg(&image)
        .output()
        .ok()
        .filter(|made| made.status.success());
    let disk = made.map(|made| Disk(String::from_utf8(made.stdout).unwrap().trim().to_owned()));
    let Some(disk) = require_some("a loop device", disk) else { return };
    for name in ["block-exec", "block-docker"] {
        let mut job = user_job(name, name, ONE_WRITER, "head -n 1 /dev/data 2>&1");
        group(&mut job)["Tasks"][0]["VolumeMounts"][0]["Destination"] = json!("/dev/data");
        group(&mut job)["Volumes"]["v"]["AttachmentMode"] = json!("block-device");
        if name == "block-docker" && !contain(&mut job) {
            return;
        }
        let mut block = volume(name, "dirs", ONE_WRITER);
        block["RequestedCapabilities"][0]["AttachmentMode"] = json!("block-device");
        block["Parameters"] = json!({ "device": disk.0 });
        site.create(&block).await;
        site.submit(&job).await;
        assert_eq!(site.output(name).await, "on the disk\n");
        site.stop(name).await;
        site.released(name).await;
    }
}
