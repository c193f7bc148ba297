//! The client agent, the plugin and the machine die while volumes are on their way or in use.

use std::fs;

use nix::mount::{MntFlags, umount2};
use serde_json::{Value, json};
use tests::csi::{DOWN, UP};
use tests::eventually::eventually;

use super::site::{Site, events};

/// One death meets each call twice, with a volume for each: before the plugin's work, and before its answer.
pub(super) async fn at_each_step(site: &mut Site, victim: &str, kill: impl Fn(&mut Site)) {
    let each =
        |calls: [&'static str; 3]| calls.into_iter().flat_map(|call| [(call, "hang"), (call, "stall")]);
    let names: Vec<String> = (0..6).map(|number| format!("{victim}{number}")).collect();
    for (calls, is_up) in [(UP, true), (DOWN, false)] {
        for (name, (call, fault)) in names.iter().zip(each(calls)) {
            site.fault(call, name, fault);
            if is_up { site.create_and_use(name).await } else { site.stop(name).await }
        }
        for (name, (call, fault)) in names.iter().zip(each(calls)) {
            site.called(name, call, fault, 1).await;
        }
        kill(site);
        for (name, (call, _)) in names.iter().zip(each(calls)) {
            site.fault(call, name, "");
        }
        for name in &names {
            if is_up { drop(site.signed(name, name, 1).await) } else { site.released(name).await }
        }
        // The next volume can be created only with a controller.
        eventually("the controller", || site.cluster.get(0, "/v1/volumes/external?plugin_id=dirs")).await;
    }
    for name in &names {
        let mut story = site.story(name);
        story.dedup();
        assert_eq!(story, [UP, DOWN].concat(), "{name}");
        site.alloc_in(name, "complete").await;
    }
}

pub(super) async fn mounts_stay_or_are_made_again(site: &mut Site) {
    site.create_and_use("kept").await;
    let alloc = site.signed("kept", "kept", 1).await;
    let client = site.cluster.data_dir(1).join("client");
    let restart = format!("/v1/client/allocation/{}/restart", alloc["ID"].as_str().unwrap());

    // The agent's store is lost too. The restart of the task shows that the new agent has the mount.
    site.cluster.kill(1).unwrap();
    fs::remove_dir_all(client.join("state")).and_then(|()| fs::create_dir(client.join("state"))).unwrap();
    site.cluster.spawn(1).unwrap();
    eventually("a restart", async || site.cluster.put(1, &restart, &json!({ "TaskName": "main" })).await)
        .await;
    site.signed("kept", "kept", 2).await;
    assert_eq!(site.story("kept"), UP);

    site.cluster.kill(1).unwrap();
    site.fault("Probe", "client1", "not ready");
    reboot(site, &alloc);
    site.cluster.spawn(1).unwrap();
    let waits = |alloc: &Value| {
        events(alloc).last().is_some_and(|last| last.ends_with("plugin \"dirs\" is not ready on this node"))
    };
    site.alloc("kept", waits).await;
    site.fault("Probe", "client1", "");
    assert_eq!(site.signed("kept", "kept", 3).await["ID"], alloc["ID"]);
    assert_eq!(site.story("kept")[3..], ["Stage", "Publish"]);

    // The servers forget the allocation, and an operator gives up on a plugin that cannot unmount.
    site.fault("Unpublish", "kept", "fail 13");
    site.cluster.delete(0, "/v1/job/kept?purge=true").await.unwrap();
    site.called("kept", "Unpublish", "fail", 1).await;
    let detach = format!("/v1/volume/csi/kept/detach?node={}", alloc["NodeID"].as_str().unwrap());
    site.cluster.delete(0, &detach).await.unwrap();
    site.called("kept", "Detach", "ok", 1).await;
    assert!(
        site.mounts("kept").is_empty()
            && site.storage.data("kept").join(alloc["ID"].as_str().unwrap()).exists()
    );
    assert_eq!(fs::read_dir(client.join("csi/mounts")).unwrap().count(), 0);
}

/// The task ends while the agent is off, so no allocation makes the next agent mount the volume again.
pub(super) async fn a_mounted_volume_without_its_record_is_not_detached(site: &mut Site) {
    site.create_and_use("unrecorded").await;
    site.signed("unrecorded", "unrecorded", 1).await;
    site.fault("Unpublish", "unrecorded", "fail 13");
    site.stop("unrecorded").await;
    site.called("unrecorded", "Unpublish", "fail", 1).await;
    site.cluster.kill(1).unwrap();
    for record in fs::read_dir(site.cluster.data_dir(1).join("client/csi/mounts")).unwrap() {
        fs::write(record.unwrap().path(), "").unwrap();
    }
    site.cluster.spawn(1).unwrap();
    let names = |list: &Value, part: &str| list.to_string().contains(part);
    site.until("/v1/operator/attention", |list| names(list, "file damaged") && names(list, "run `umount "))
        .await;
    assert!(site.storage.is_attached("unrecorded"));
    for point in site.mounts("unrecorded").iter().rev() {
        umount2(point.as_str(), MntFlags::MNT_DETACH).unwrap();
    }
    site.called("unrecorded", "Detach", "ok", 1).await;
}

/// Does to one allocation what a reboot would: its processes and mounts are gone, and its records name another boot.
fn reboot(site: &Site, alloc: &Value) {
    let control =
        site.cluster.data_dir(1).join(format!("alloc/{}/.drover/main", alloc["ID"].as_str().unwrap()));
    let path = control.join("supervisor.start");
    let mut start: Value = serde_json::from_slice(&fs::read(&path).unwrap()).unwrap();
    for process in ["supervisor", "task"] {
        let pid = u32::try_from(start[process]["pid"].as_u64().unwrap()).unwrap();
        // The task may have gone with its supervisor.
        let _ = tests::fault::process::send(pid, tests::fault::process::Signal::Kill);
    }
    start["boot_id"] = json!("earlier");
    fs::write(path, start.to_string()).unwrap();
    site.mounts("kept").iter().for_each(|point| umount2(point.as_str(), MntFlags::MNT_DETACH).unwrap());
}
