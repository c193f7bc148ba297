//! Plugins as tasks: under the isolating drivers, their health, and their stop.

use std::path::Path;

use serde_json::{Value, json};
use tests::csi::{DOWN, UP, user_job, volume};

use super::site::{LENT, ONE_WRITER, SIGN, Site, contain, events, group};

/// The plugin under `exec`, with the host volumes that it needs at their own paths.
fn isolated(site: &Site, id: &str, kind: &str) -> Value {
    let mut job = site.storage.plugin_job(id, kind);
    let group = group(&mut job);
    let lent = LENT.map(Path::new).into_iter().filter(|path| path.exists());
    let mut mounts = Vec::new();
    for (number, path) in lent.chain([&*site.storage.dir, &site.storage.program]).enumerate() {
        let name = format!("lent{number}");
        group["Volumes"][&name] =
            json!({ "Type": "host", "Source": name, "ReadOnly": path != site.storage.dir });
        mounts.push(json!({ "Volume": name, "Destination": path }));
    }
    (group["Tasks"][0]["Driver"], group["Tasks"][0]["VolumeMounts"]) = (json!("exec"), json!(mounts));
    job
}

pub(super) async fn an_isolated_plugin_mounts_for_a_container(site: &Site) {
    let mut plugin = isolated(site, "../jailed", "monolith");
    plugin["Job"]["ID"] = json!("jailed");
    group(&mut plugin)["Tasks"][0]["Config"]["cap_add"] = json!(["sys_admin"]);
    site.submit(&plugin).await;
    site.alloc("jailed", |alloc| events(alloc).concat().ends_with("plugin: ../jailed")).await;
    site.until("/v1/plugins?type=csi", |all| {
        all.as_array().unwrap().iter().any(|one| one["ID"] == "../jailed" && one["ControllersHealthy"] == 1)
    })
    .await;
    assert!(!site.cluster.data_dir(1).join("client/csi/jailed").exists());
    site.create(&volume("boxed", "../jailed", ONE_WRITER)).await;
    let (mut boxed, plain) =
        (user_job("boxed", "boxed", ONE_WRITER, SIGN), user_job("boxed", "boxed", ONE_WRITER, SIGN));
    site.submit(if contain(&mut boxed) { &boxed } else { &plain }).await;
    site.signed("boxed", "boxed", 1).await;
    assert!(site.storage.steps("boxed")[2].request.contains("target_path: \"/local/csi/per-alloc/"));
    // The next process finds the mounts of the last, and undoes them.
    let first = site.alloc_in("jailed", "running").await;
    let restart = format!("/v1/client/allocation/{}/restart", first["ID"].as_str().unwrap());
    site.cluster.put(1, &restart, &json!({})).await.unwrap();
    site.alloc("jailed", |alloc| alloc["TaskStates"]["main"]["Restarts"] == 1).await;
    assert_eq!(site.mounts("boxed").len(), 2);
    site.stop("boxed").await;
    site.released("boxed").await;
    assert_eq!(site.story("boxed"), [UP, DOWN].concat());
}

pub(super) async fn a_plugin_runs_in_a_container(site: &Site) {
    let mut plugin = isolated(site, "plain", "node");
    if !contain(&mut plugin) {
        return;
    }
    let task = &mut group(&mut plugin)["Tasks"][0];
    let script = "echo $CSI_ENDPOINT $(grep -c ' /base .* shared:' /proc/self/mountinfo) $(stat -c %d /dev); exec \"$@\"";
    task["Config"]["args"] =
        json!(["-c", script, "sh", site.storage.program, site.storage.dir, "boxed", "plain"]);
    task["Config"]["command"] = json!("/bin/sh");
    task["CSIPluginConfig"] =
        json!({ "ID": "plain", "Type": "node", "MountDir": "/own", "StagePublishBaseDir": "/base" });
    site.submit(&plugin).await;
    let dev = std::os::unix::fs::MetadataExt::dev(&std::fs::metadata("/dev").unwrap());
    assert_eq!(site.output("plain").await, format!("unix:///own/csi.sock 1 {dev}\n"));
    site.healthy("plain", 1).await;
    let mut bare = volume("bare", "plain", ONE_WRITER);
    bare["ExternalID"] = json!("bare");
    site.cluster.put(0, "/v1/volume/csi/bare", &json!({ "Volumes": [bare] })).await.unwrap();
    site.submit(&user_job("bare", "bare", ONE_WRITER, "ls /data")).await;
    assert_eq!(site.output("bare").await, "plain\n");
    site.stop("bare").await;
    site.alloc_in("bare", "complete").await;
    assert_eq!(site.story("bare"), ["Publish", "Unpublish"]);
    site.stop("plain").await;
    site.alloc_in("plain", "complete").await;
}

pub(super) async fn health_is_reported_and_has_a_timeout(site: &Site) {
    let mut plugin = site.storage.plugin_job("moody", "node");
    let task = &mut group(&mut plugin)["Tasks"][0];
    (task["Config"]["args"][1], task["CSIPluginConfig"]["HealthTimeout"]) =
        (json!("moody"), json!(1_000_000_000));
    site.fault("Probe", "moody", "not ready");
    site.submit(&plugin).await;
    site.alloc("moody", |alloc| {
        events(alloc)
            .concat()
            .contains("within its health_timeout: Probe: the plugin says that it is not ready")
    })
    .await;
    site.fault("Probe", "moody", "");
    let healthy = site.alloc("moody", |alloc| events(alloc).concat().ends_with("plugin: moody")).await;
    let node = format!("/v1/node/{}", healthy["NodeID"].as_str().unwrap());
    for (fault, description) in
        [("not ready", "Probe: the plugin says that it is not ready"), ("", "healthy")]
    {
        site.fault("Probe", "moody", fault);
        site.until(&node, |node| node["CSINodePlugins"]["moody"]["HealthDescription"] == description).await;
    }
    let restarts = |alloc: &Value| alloc["TaskStates"]["main"]["Restarts"].clone();
    assert_eq!(restarts(&site.alloc_in("moody", "running").await), restarts(&healthy));
    site.stop("moody").await;
    site.until(&node, |node| node["CSINodePlugins"]["moody"].is_null()).await;
}

pub(super) async fn a_stopped_plugin_first_unmounts(site: &Site) {
    site.submit(&site.storage.plugin_job("leaving", "monolith")).await;
    site.healthy("leaving", 1).await;
    site.create(&volume("last", "leaving", ONE_WRITER)).await;
    site.submit(&user_job("last", "last", ONE_WRITER, SIGN)).await;
    site.signed("last", "last", 1).await;
    site.fault("Unpublish", "last", "hang");
    site.stop("last").await;
    site.called("last", "Unpublish", "hang", 1).await;
    site.stop("leaving").await;
    site.alloc("leaving", |alloc| events(alloc).concat().contains("Waiting for Unmounts")).await;
    site.fault("Unpublish", "last", "");
    site.alloc_in("leaving", "complete").await;
    assert_eq!(
        (&site.story("last")[3..5], site.mounts("last")),
        (&["Unpublish", "Unstage"].map(String::from)[..], vec![])
    );
}
