//! The volumes that jobs bring, the guard of their directories, and the owner of a new one.

use std::fs;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::process::Command;

use serde_json::json;

use crate::nodes::hosts::can;
use crate::setups::agent::{Agent, Done, eventually};
use crate::setups::job_file::service;
use crate::setups::site::Site;

const BRINGS: &str = "volume \"data\" { create = true }";
const USES: &str = "volume \"data\" {\ntype = \"host\"\nsource = \"data\"\n}";
const EXEC: &str = "driver = \"exec\"\nconfig {\ncommand = \"/bin/sh\"\nargs = [\"-c\", \"SCRIPT\"]\n}";
const SIGN: &str = "echo $NOMAD_JOB_ID >>/data/rows; cat /data/rows; exec sleep 600";

fn submit(agent: &Agent, id: &str, group: &str, task: &str) {
    let task = task.replace("SCRIPT", SIGN);
    let mount = "volume_mount {\nvolume = \"data\"\ndestination = \"/data\"\n}\nkill_timeout = \"100ms\"";
    agent.file(
        "job.hcl",
        &format!("job \"{id}\" {{\ngroup \"g\" {{\n{group}\ntask \"t\" {{\n{mount}\n{task}\n}}\n}}\n}}\n"),
    );
    agent.run(&["job", "run", "-detach", "job.hcl"]).ok();
}

fn directory(agent: &Agent, name: &str) -> PathBuf {
    eventually(name, || {
        let all = agent.get("/v1/volumes?type=host");
        let id = all.as_array()?.iter().find(|volume| volume["Name"] == name)?["ID"].as_str()?;
        Some(PathBuf::from(agent.get(&format!("/v1/volume/host/{id}"))["HostPath"].as_str()?))
    })
}

fn await_rows(dir: &Path, rows: &str) {
    eventually(rows, || fs::read_to_string(dir.join("rows")).is_ok_and(|found| found == rows));
}

fn restart(agent: &Agent, id: &str) {
    let alloc = eventually("a running allocation", || {
        let all = agent.get(&format!("/v1/job/{id}/allocations"));
        Some(
            all.as_array()?.iter().find(|alloc| alloc["ClientStatus"] == "running")?["ID"]
                .as_str()?
                .to_owned(),
        )
    });
    agent.run(&["alloc", "restart", &alloc]).ok();
}

fn await_attention(agent: &Agent, part: &str) -> String {
    eventually(part, || Some(agent.run(&["operator", "attention"]).text()).filter(|text| text.contains(part)))
}

fn confirm(agent: &Agent, volume: &str) {
    let node = agent.get("/v1/nodes")[0]["ID"].as_str().unwrap().to_owned();
    await_attention(agent, &format!("`drover node repair -volume {} {node:.8}`", model::shell::word(volume)));
    agent.run(&["node", "repair", "-volume", volume, &node]).ok();
}

#[test]
fn two_jobs_keep_their_own_volumes_through_a_purge() {
    if !can("unshare --mount true") {
        return;
    }
    let agent = Agent::with_node(&["-dev"], "");
    for id in ["a", "b"] {
        submit(&agent, id, BRINGS, EXEC);
        await_rows(&directory(&agent, &format!("default/{id}/data")), &format!("{id}\n"));
    }
    assert!(agent.run(&["job", "scale", "a", "2"]).failed(1).contains("per_alloc = true"));
    agent.file(
        "renamed.hcl",
        &fs::read_to_string(agent.dir.path().join("job.hcl")).unwrap().replace("\"g\"", "\"h\""),
    );
    assert!(!agent.run(&["job", "plan", "renamed.hcl"]).text().contains("Warnings"));
    agent.run(&["job", "stop", "-purge", "a"]).ok();
    agent.run(&["system", "gc"]).ok();
    submit(&agent, "thief", &USES.replace("source = \"data", "source = \"default/a/data"), EXEC);
    eventually("the refusal", || {
        agent.run(&["job", "explain", "thief"]).text().contains("missing compatible host volumes")
    });
    submit(&agent, "a", BRINGS, EXEC);
    await_rows(&directory(&agent, "default/a/data"), "a\na\n");
    await_rows(&directory(&agent, "default/b/data"), "b\n");
}

#[test]
fn a_fresh_directory_does_not_pass_for_the_data() {
    if !can("unshare --mount true") {
        return;
    }
    let disk = tempfile::tempdir().unwrap();
    let configured = disk.path().join("data");
    let make = |dir: &Path| Done(Command::new("mkdir").args(["-m", "777"]).arg(dir).output().unwrap()).ok();
    make(&configured);
    let agent = Agent::with_node(
        &["-dev"],
        &format!("client {{\nhost_volume \"data\" {{ path = {configured:?} }}\n}}"),
    );
    submit(&agent, "own", BRINGS, EXEC);
    submit(&agent, "db", &format!("protected = true\n{USES}"), EXEC);
    for (id, volume, dir) in
        [("own", "default/own/data", directory(&agent, "default/own/data")), ("db", "data", configured)]
    {
        let (row, aside) = (format!("{id}\n"), dir.with_extension("aside"));
        await_rows(&dir, &row);
        // An application may empty its volume.
        fs::remove_file(dir.join("rows")).unwrap();
        restart(&agent, id);
        await_rows(&dir, &row);

        fs::rename(&dir, &aside).unwrap();
        make(&dir);
        restart(&agent, id);
        await_attention(&agent, &format!("{volume:?} has another directory than before"));
        fs::remove_dir(&dir).unwrap();
        fs::rename(&aside, &dir).unwrap();
        await_rows(&dir, &row.repeat(2));

        fs::remove_dir_all(&dir).unwrap();
        make(&dir);
        restart(&agent, id);
        await_attention(&agent, &format!("{volume:?} has another directory than before"));
        assert!(!dir.join("rows").exists());
        confirm(&agent, volume);
        await_rows(&dir, &row);
    }
    let dir = directory(&agent, "default/own/data");
    fs::remove_dir_all(&dir).unwrap();
    // The running task would go on writing to the directory that is gone.
    let node = agent.get("/v1/nodes")[0]["ID"].as_str().unwrap().to_owned();
    let refusal = agent.run(&["node", "repair", "-volume", "default/own/data", &node]).failed(1);
    assert!(refusal.contains("`drover alloc restart ") && !dir.exists(), "{refusal}");
    restart(&agent, "own");
    confirm(&agent, "default/own/data");
    await_rows(&dir, "own\n");
    eventually("the end of the fault", || {
        !agent.run(&["operator", "attention"]).text().contains("volume missing")
    });
}

#[test]
fn job_stop_returns_when_nothing_writes_the_volumes_any_more() {
    if !can("unshare --mount true") {
        return;
    }
    let agent = Agent::with_node(&["-dev"], "");
    for (id, flags) in [("kept", &["job", "stop"][..]), ("purged", &["job", "stop", "-purge"])] {
        submit(&agent, id, BRINGS, &format!("shutdown_delay = \"3s\"\n{EXEC}"));
        await_rows(&directory(&agent, &format!("default/{id}/data")), &format!("{id}\n"));
        let alloc = agent.get(&format!("/v1/job/{id}/allocations"))[0]["ID"].as_str().unwrap().to_owned();
        agent.run(&[flags, &[id]].concat()).ok();
        assert_eq!(agent.get(&format!("/v1/allocation/{alloc}"))["ClientStatus"], "complete", "{id}");
    }
}

/// An image with busybox whose user is `app`, which the machine does not have.
struct Image(String);

impl Image {
    fn make(name: &str) -> Option<Image> {
        let script = r#"root=$(mktemp -d); chmod 755 "$root"; mkdir "$root/bin" "$root/etc"; cp "$("$0")" "$root/bin/busybox"
            for name in sh cat sleep; do ln -s busybox "$root/bin/$name"; done
            echo app:x:4711:4712::/:/bin/sh >"$root/etc/passwd"
            tar -c -C "$root" . | docker import --change 'USER app' - "$1"; rm -r "$root""#;
        let busybox = concat!(env!("CARGO_MANIFEST_DIR"), "/../deploy/docker/static-busybox");
        can(&format!("docker info && {busybox}")).then(|| {
            let image = format!("drover-test-{name}:{}", std::process::id());
            Done(Command::new("sh").args(["-ec", script, busybox, &image]).output().unwrap()).ok();
            Image(image)
        })
    }

    fn task(&self, config: &str) -> String {
        EXEC.replace("\"exec\"", "\"docker\"")
            .replace("config {", &format!("config {{\nimage = {:?}\n{config}", self.0))
    }
}

impl Drop for Image {
    fn drop(&mut self) {
        let _ = Command::new("docker").args(["image", "rm", "--force", &self.0]).output();
    }
}

#[test]
fn a_new_volume_belongs_to_its_first_user_and_no_other_changes_its_owner() {
    let Some(image) = Image::make("owner") else { return };
    let agent = Agent::with_node(&["-dev"], "");
    let owner = |dir: &Path| fs::metadata(dir).map(|found| (found.uid(), found.gid())).unwrap();
    for (id, user, ids) in [("of-image", "", (4711, 4712)), ("of-job", "user = \"77:78\"", (77, 78))] {
        submit(&agent, id, BRINGS, &format!("{user}\n{}", image.task("")));
        let dir = directory(&agent, &format!("default/{id}/data"));
        await_rows(&dir, &format!("{id}\n"));
        assert_eq!(owner(&dir), ids);
    }
    for (name, keys, is_filled, uid) in [
        ("plain", "", false, 4711),
        ("filled", "", true, 0),
        ("set", "parameters { mode = \"0700\" }", false, 0),
    ] {
        agent.file("volume.hcl", &format!("type = \"host\"\nname = \"{name}\"\n{keys}"));
        agent.run(&["volume", "create", "volume.hcl"]).ok();
        let dir = directory(&agent, name);
        if is_filled {
            fs::write(dir.join("file"), "").unwrap();
        }
        submit(
            &agent,
            name,
            &USES.replace("source = \"data", &format!("source = \"{name}")),
            &image.task(""),
        );
        eventually("the start", || {
            agent.get(&format!("/v1/job/{name}/allocations")).to_string().contains("Task started")
        });
        assert_eq!(owner(&dir).0, uid, "{name}");
    }
}

#[test]
fn a_container_reads_the_new_template_that_it_has_mounted() {
    let Some(image) = Image::make("template") else { return };
    let agent = Agent::with_node(&["-dev"], "");
    let template = "template {\ndata = \"{{ with nomadVar `nomad/jobs/web` }}{{ .v }}{{ end }}\"\n\
        destination = \"local/app.conf\"\nchange_mode = \"signal\"\nchange_signal = \"SIGHUP\"\nsplay = \"1ms\"\n}";
    let script =
        "load() { cat /etc/app.conf >/data/rows; }; trap load HUP; load; while :; do sleep 0.1; done";
    let task = image.task("volumes = [\"local/app.conf:/etc/app.conf\"]").replace("SCRIPT", script);
    agent.run(&["var", "put", "nomad/jobs/web", "v=the old text"]).ok();
    submit(&agent, "web", BRINGS, &format!("{template}\n{task}"));
    let dir = directory(&agent, "default/web/data");
    await_rows(&dir, "the old text");
    agent.run(&["var", "put", "-force", "nomad/jobs/web", "v=new"]).ok();
    await_rows(&dir, "new");
}

#[tokio::test]
async fn a_job_needs_the_permission_and_the_quota_for_its_volumes() {
    let site = Site::with_acls().await;
    site.write("job.hcl", &service("db").with(BRINGS).text());
    let run = async |capabilities: &str| {
        let rules = format!("namespace \"default\" {{ capabilities = [{capabilities}] }}");
        site.put("/v1/acl/policy/team", json!({ "Name": "team", "Rules": rules })).await;
        let token = site.put("/v1/acl/token", json!({ "Type": "client", "Policies": ["team"] })).await;
        site.command(&format!("job run -detach -token={} job.hcl", token["SecretID"].as_str().unwrap())).await
    };
    let (status, text) = run(r#""submit-job""#).await;
    assert!(status == 1 && text.contains("host-volume-create"), "{text}");
    let all = r#""submit-job", "host-volume-create""#;
    assert_eq!(run(all).await.0, 0);
    let limits = json!([{ "Region": "global", "RegionLimit": { "Storage": { "HostVolumesMB": -1 } } }]);
    site.put("/v1/quota/none", json!({ "Name": "none", "Limits": limits })).await;
    site.put("/v1/namespace/default", json!({ "Name": "default", "Quota": "none" })).await;
    let (status, text) = run(all).await;
    assert!(status == 1 && text.contains("quota"), "{text}");
}

#[tokio::test]
async fn only_a_token_that_may_mount_a_directory_gives_it_to_a_job() {
    let mut site = Site::with_acls().await;
    site.cluster.add_client("").unwrap();
    site.cluster.await_ready_nodes(1).await.unwrap();
    let node = site.list("/v1/nodes").await[0]["ID"].as_str().unwrap().to_owned();
    let file = format!(
        "type = \"host\"\nname = \"data\"\njob_id = \"db\"\nnode_id = \"{node:.8}\"\nhost_path = {:?}\n",
        site.file("")
    );
    site.write("volume.hcl", &file);
    let rules = "namespace \"default\" { capabilities = [\"host-volume-register\"] }";
    site.put("/v1/acl/policy/team", json!({ "Name": "team", "Rules": rules })).await;
    let token = site.put("/v1/acl/token", json!({ "Type": "client", "Policies": ["team"] })).await;
    let line = format!("volume register -token={} volume.hcl", token["SecretID"].as_str().unwrap());
    site.prints(&line, 1, "Permission denied").await;
    let rules = format!("{rules}\nhost_volume \"*data\" {{ policy = \"write\" }}");
    site.put("/v1/acl/policy/team", json!({ "Name": "team", "Rules": rules })).await;
    site.prints(&line, 0, "Registered host volume default/db/data").await;
}

#[test]
fn a_task_that_is_denied_its_volume_gets_the_fix_as_a_hint() {
    if !can("unshare --mount true") {
        return;
    }
    let agent = Agent::with_node(&["-dev"], "");
    agent.file(
        "volume.hcl",
        "type = \"host\"\nname = \"data\"\nparameters {\nuid = \"0\"\nmode = \"0700\"\n}",
    );
    agent.run(&["volume", "create", "volume.hcl"]).ok();
    // With its usual capabilities, an `exec` task may write to any directory that it sees.
    let task =
        EXEC.replace("SCRIPT", "echo row >/data/rows").replace("config {", "config {\ncap_drop = [\"all\"]");
    submit(&agent, "db", USES, &task);
    eventually("the hint", || {
        agent.run(&["job", "explain", "db"]).text().contains("Give its directory to that user with chown")
    });
}
