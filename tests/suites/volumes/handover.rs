//! One version of a job takes a host volume from one group and gives it to another. The two never write at once.

use std::fs::{self, Permissions};
use std::os::unix::fs::PermissionsExt;

use tempfile::TempDir;

use crate::nodes::hosts::can;
use crate::setups::agent::{Agent, eventually};

const BRINGS: &str = "volume \"data\" { create = true }";
const USES: &str = "volume \"data\" {\ntype = \"host\"\nsource = \"data\"\n}";
const MOUNT: &str = "volume_mount {\nvolume = \"data\"\ndestination = \"/data\"\n}";
/// Like a database, it writes for a while after its stop signal.
const WRITE: &str = "trap 'sleep 2; echo $NOMAD_GROUP_NAME ends >>/data/rows; exit' INT TERM; \
                     echo $NOMAD_GROUP_NAME starts >>/data/rows; sleep 600 & wait";
const IN_TURN: [&str; 3] = ["first starts", "first ends", "second starts"];

fn group(name: &str, volume: &str, mount: &str, script: &str) -> String {
    let config = format!("config {{\ncommand = \"/bin/sh\"\nargs = [\"-c\", \"{script}\"]\n}}");
    let task = format!("task \"t\" {{\ndriver = \"exec\"\nkill_timeout = \"20s\"\n{mount}\n{config}\n}}");
    format!("group \"{name}\" {{\n{volume}\n{task}\n}}\n")
}

fn writer(name: &str, volume: &str) -> String {
    group(name, volume, MOUNT, WRITE)
}

fn bystander(name: &str) -> String {
    group(name, "", "", "trap exit INT TERM; sleep 600 & wait")
}

fn disk() -> TempDir {
    let disk = tempfile::tempdir().unwrap();
    fs::set_permissions(disk.path(), Permissions::from_mode(0o777)).unwrap();
    disk
}

fn agent_with_a_static_volume(disk: &TempDir) -> Agent {
    Agent::with_node(
        &["-dev"],
        &format!("client {{\nhost_volume \"data\" {{ path = {:?} }}\n}}", disk.path()),
    )
}

/// The static volume is in `disk`. Without that, the node has one dynamic volume.
fn rows(agent: &Agent, disk: Option<&TempDir>) -> Option<Vec<String>> {
    let directory = match disk {
        Some(disk) => disk.path().to_owned(),
        None => {
            let id = agent.get("/v1/volumes?type=host")[0]["ID"].as_str()?.to_owned();
            agent.get(&format!("/v1/volume/host/{id}"))["HostPath"].as_str()?.into()
        }
    };
    Some(fs::read_to_string(directory.join("rows")).ok()?.lines().map(str::to_owned).collect())
}

/// Runs the two versions in turn, and returns the rows when the group `second` has started.
fn rows_after(agent: &Agent, disk: Option<&TempDir>, versions: [String; 2]) -> Vec<String> {
    let mut found = Vec::new();
    for (groups, row) in versions.iter().zip(["first starts", "second starts"]) {
        agent.file("job.hcl", &format!("job \"db\" {{\n{groups}}}\n"));
        agent.run(&["job", "run", "-detach", "job.hcl"]).ok();
        found = eventually(row, || rows(agent, disk).filter(|rows| rows.iter().any(|one| one == row)));
    }
    found
}

#[test]
fn a_renamed_group_waits_for_the_writer_of_the_jobs_own_volume() {
    if !can("unshare --mount true") {
        return;
    }
    let agent = Agent::with_node(&["-dev"], "");
    assert_eq!(rows_after(&agent, None, [writer("first", BRINGS), writer("second", BRINGS)]), IN_TURN);
}

#[test]
fn a_renamed_group_waits_for_the_writer_of_a_static_volume() {
    if !can("unshare --mount true") {
        return;
    }
    let disk = disk();
    let agent = agent_with_a_static_volume(&disk);
    assert_eq!(rows_after(&agent, Some(&disk), [writer("first", USES), writer("second", USES)]), IN_TURN);
}

#[test]
fn a_volume_for_one_writer_passes_between_groups_that_both_stay() {
    if !can("unshare --mount true") {
        return;
    }
    let agent = Agent::with_node(&["-dev"], "");
    let capability = "access_mode = \"single-node-single-writer\"\nattachment_mode = \"file-system\"";
    agent.file("volume.hcl", &format!("type = \"host\"\nname = \"data\"\ncapability {{\n{capability}\n}}\n"));
    agent.run(&["volume", "create", "volume.hcl"]).ok();
    let versions = [writer("first", USES), bystander("first") + &writer("second", USES)];
    assert_eq!(rows_after(&agent, None, versions), IN_TURN);
}

#[test]
fn a_static_volume_passes_between_groups_that_both_stay() {
    if !can("unshare --mount true") {
        return;
    }
    let disk = disk();
    let agent = agent_with_a_static_volume(&disk);
    let versions =
        [writer("first", USES) + &bystander("second"), bystander("first") + &writer("second", USES)];
    assert_eq!(rows_after(&agent, Some(&disk), versions), IN_TURN);
}

#[test]
fn a_new_group_shares_a_static_volume_with_one_that_stays() {
    if !can("unshare --mount true") {
        return;
    }
    let disk = disk();
    let agent = agent_with_a_static_volume(&disk);
    let versions = [writer("first", USES), writer("first", USES) + &writer("second", USES)];
    assert_eq!(rows_after(&agent, Some(&disk), versions), ["first starts", "second starts"]);
}

/// The job keeps a removed group until its canaries are promoted, so a canary that waited for that group would never start.
#[test]
fn a_renamed_group_waits_for_the_promotion_and_a_canary_does_not() {
    if !can("unshare --mount true") {
        return;
    }
    let disk = disk();
    let agent = agent_with_a_static_volume(&disk);
    let web = |seconds: u32| {
        let canary = "update {\ncanary = 1\nauto_promote = true\nmin_healthy_time = \"1s\"\n}";
        group(
            "web",
            &format!("{USES}\n{canary}"),
            MOUNT,
            &format!("trap exit INT TERM; sleep {seconds} & wait"),
        )
    };
    let versions = [writer("first", USES) + &web(600), writer("second", USES) + &web(601)];
    assert_eq!(rows_after(&agent, Some(&disk), versions), IN_TURN);
}
