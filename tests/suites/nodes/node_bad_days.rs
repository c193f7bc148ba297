//! The promises of a node on a real disk and with real processes. The client agent's stories try their combinations.

use std::fs;
use std::path::PathBuf;

use nix::mount::{MntFlags, MsFlags, mount, umount2};
use serde_json::{Value, json};
use tests::eventually::eventually;
use tests::fault::process::{Signal, send};

use crate::setups::job_file::{JobFile, NEVER, NO_RESTART, block, of_type, only_on, service};
use crate::setups::site::Site;

/// A small file system, which is unmounted when this is dropped.
pub(crate) struct Disk(pub(crate) PathBuf);

impl Disk {
    /// Mounts 100 MB where a node that is yet to be added keeps its data.
    fn of_node(site: &Site, node: usize) -> Option<Disk> {
        Disk::at(site.cluster.dir().join(format!("client{node}")))
    }

    pub(crate) fn at(dir: PathBuf) -> Option<Disk> {
        fs::create_dir_all(&dir).unwrap();
        let mounted = mount(Some("tmpfs"), &dir, Some("tmpfs"), MsFlags::empty(), Some("size=100m"));
        require::require_some("the right to mount", mounted.ok()).map(|()| Disk(dir))
    }
}

impl Drop for Disk {
    fn drop(&mut self) {
        umount2(&self.0, MntFlags::MNT_DETACH).unwrap();
    }
}

pub(crate) async fn await_log(site: &Site, node: usize, text: &str) {
    eventually(text, async || site.cluster.log(node).contains(text).then_some(()).ok_or("not logged")).await;
}

pub(crate) async fn await_lines(site: &Site, file: &str, lines: &[&str]) {
    eventually(file, async || (site.words(file) == lines).then_some(()).ok_or(site.words(file))).await;
}

#[tokio::test]
async fn a_node_stops_and_reports_on_a_full_disk_and_goes_on_after_it() {
    let mut site = Site::start(0).await;
    let Some(Disk(dir)) = &Disk::of_node(&site, 1) else { return };
    site.cluster.add_client("").unwrap();
    let data = r#"data = "{{ with nomadVar `nomad/jobs` }}{{ .v }}{{ end }}", destination = "local/v""#;
    site.run(&service("begun").with(NO_RESTART).with(NEVER).with_on_task(block("template", data))).await;
    let crash = format!("until [ -e {} ]; do sleep 0.1; done; exit 1", site.file("crash"));
    for job in
        [service("first"), service("second"), service("crash").with(NO_RESTART).with(NEVER).runs(crash)]
    {
        site.run(&job).await;
        site.until(job.id, "its start", |seen| seen.live().len() == 1).await;
    }
    // An allocation that has not come so far would wait for room, and attempt no start.
    let waits =
        async || site.command("job explain begun").await.1.contains("waits for the data of a template");
    eventually("the wait for the variable", waits).await;

    assert!(fs::write(dir.join("filler"), vec![1; 100 << 20]).is_err());
    site.put("/v1/var/nomad/jobs", json!({ "Items": { "v": "needs room" } })).await;
    await_log(&site, 1, "task not started").await;
    let node = site.until_node(1, "the trouble", |node| node["StatusDescription"] != "").await;
    site.prints(&format!("node status {}", node["ID"].as_str().unwrap()), 0, "is full").await;
    assert!(site.cluster.get(1, "/v1/agent/health").await.unwrap_err().to_string().contains("is full"));
    site.prints("alloc exec -i=false -job first echo inside", 0, "inside").await;
    let first = site.see("first").await.allocs[0].id.clone();
    site.prints(&format!("alloc restart {first}"), 1, "no task can start now").await;
    site.write("crash", "");
    site.until("crash", "the report", |seen| seen.count("failed") == 1).await;
    site.prints("job stop -detach first", 0, "").await;
    site.until("first", "the stop", |seen| seen.count("complete") == 1).await;
    site.run(&service("later")).await;

    site.cluster.kill(1).unwrap();
    site.cluster.spawn(1).unwrap();
    site.prints("job stop -detach second", 0, "").await;
    site.until("second", "a stop by the next agent", |seen| seen.count("complete") == 1).await;
    assert!(site.evaluated("later").await.allocs.is_empty());
    site.prints("job explain later", 0, "a disk that takes writes").await;

    fs::remove_file(dir.join("filler")).unwrap();
    site.until("later", "its start", |seen| seen.live().len() == 1).await;
    site.until("begun", "a start without a further attempt", |seen| seen.live().len() == 1).await;
    let node = site.until_node(1, "the end of the trouble", |node| node["StatusDescription"] == "").await;
    let node = site.get(&format!("/v1/node/{}", node["ID"].as_str().unwrap())).await;
    assert_eq!(node["NodeResources"]["Disk"]["DiskMB"], 100, "it was measured while the disk was full");
    site.cluster.kill(1).unwrap();
    site.cluster.spawn(1).unwrap();
    site.prints("job stop -detach later", 0, "").await;
    site.until("later", "a stop from the healed store", |seen| seen.count("complete") == 1).await;
    assert!(!site.cluster.log(1).contains("set aside"));
}

#[tokio::test]
async fn a_migration_that_finds_no_room_is_tried_again() {
    let mut site = Site::start(1).await;
    let Some(Disk(dir)) = &Disk::of_node(&site, 2) else { return };
    fs::write(dir.join("filler"), vec![1; 95 << 20]).unwrap();
    site.add_node("").await;
    let script = format!(
        "head -c 6000000 /dev/zero >>local/f; wc -c <local/f >>{}; exec sleep 3600",
        site.file("sizes")
    );
    let web = service("web").migrating().runs(script);
    site.run(&web.with(only_on(1))).await;
    await_lines(&site, "sizes", &["6000000"]).await;
    site.run(&web.changed().with(only_on(2))).await;
    await_log(&site, 2, "no disk space for it").await;
    fs::remove_file(dir.join("filler")).unwrap();
    await_lines(&site, "sizes", &["6000000", "12000000"]).await;
}

/// Kills the task `t`. Returns the record of its start, and where that is.
fn kill_with_supervisor(site: &Site, alloc: &str) -> (PathBuf, Value) {
    let path = site.cluster.data_dir(1).join(format!("alloc/{alloc}/.drover/t/supervisor.start"));
    let start: Value = serde_json::from_slice(&fs::read(&path).unwrap()).unwrap();
    for process in ["supervisor", "task"] {
        send(u32::try_from(start[process]["pid"].as_u64().unwrap()).unwrap(), Signal::Kill).unwrap();
    }
    (path, start)
}

/// Ends the agent and the task `t` of these allocations, and leaves their records as a power cut would.
fn cut_power(site: &mut Site, allocs: &[&String]) {
    site.cluster.kill(1).unwrap();
    let data = site.cluster.data_dir(1);
    fs::write(data.join("client/state.life"), "of an earlier boot").unwrap();
    for alloc in allocs {
        let (path, mut start) = kill_with_supervisor(site, alloc);
        start["boot_id"] = json!("earlier");
        fs::write(path, start.to_string()).unwrap();
    }
}

#[tokio::test]
async fn after_a_reboot_only_what_is_still_wanted_starts_and_gets_its_secrets_again() {
    let mut site = Site::start(0).await;
    let source = tempfile::Builder::new()
        .permissions(std::os::unix::fs::PermissionsExt::from_mode(0o644))
        .tempfile()
        .unwrap();
    fs::write(&source, "key").unwrap();
    site.cluster
        .add_client(&format!("artifact {{ file_source_dirs = [{:?}] }}\n", std::env::temp_dir()))
        .unwrap();
    site.cluster.await_ready_nodes(1).await.unwrap();
    let artifact = |to: &str| {
        block(
            "artifact",
            &format!(r#"source = "file://{}", destination = "{to}", mode = "file""#, source.path().display()),
        )
    };
    let script = format!(
        "echo $(cat secrets/key local/own) >>{}; rm secrets/key; echo own >local/own; exec sleep 3600",
        site.file("kept")
    );
    site.run(&service("kept").with_on_task(artifact("secrets/key") + &artifact("local/own")).runs(script))
        .await;
    site.run(&service("stale").runs(format!("echo start >>{}; exec sleep 3600", site.file("stale")))).await;
    let kept = site.until("kept", "its start", |seen| seen.live().len() == 1).await.allocs.remove(0).id;
    let stale = site.until("stale", "its start", |seen| seen.live().len() == 1).await.allocs.remove(0).id;
    let own = site.cluster.data_dir(1).join(format!("alloc/{kept}/t/local/own"));
    let has_begun = || site.words("stale").len() == 1 && fs::read(&own).is_ok_and(|text| text == b"own\n");
    eventually("their first steps", async || has_begun().then_some(()).ok_or(site.words("kept"))).await;

    cut_power(&mut site, &[&kept, &stale]);
    site.prints("job stop -detach stale", 0, "").await;
    site.until("stale", "the servers' decision", |seen| seen.allocs[0].desired == "stop").await;
    site.cluster.spawn(1).unwrap();
    site.until("stale", "its end", |seen| seen.count("complete") == 1).await;
    eventually("the second start", async || {
        (site.words("kept").len() == 2).then_some(()).ok_or(site.words("kept"))
    })
    .await;
    assert_eq!([site.words("kept"), site.words("stale")].concat(), ["keykey", "keyown", "start"]);

    // The same holds without a reboot, for a task that went down with its agent.
    let lost = service("lost").with(block("restart", r#"delay = "0s""#));
    site.run(&lost.runs(format!("echo start >>{}; exec sleep 3600", site.file("lost")))).await;
    let lost = site.until("lost", "its start", |seen| seen.live().len() == 1).await.allocs.remove(0).id;
    await_lines(&site, "lost", &["start"]).await;
    site.cluster.kill(1).unwrap();
    kill_with_supervisor(&site, &lost);
    site.prints("job stop -detach lost", 0, "").await;
    site.until("lost", "the servers' decision", |seen| seen.allocs[0].desired == "stop").await;
    site.cluster.spawn(1).unwrap();
    site.until("lost", "its end", |seen| seen.count("complete") == 1).await;
    assert_eq!(site.words("lost"), ["start"]);
}

#[tokio::test]
async fn a_disk_migrates_past_an_allocation_that_never_started() {
    let mut site = Site::with_acls().await;
    for _ in 0..3 {
        site.add_node(&block("drain_on_shutdown", r#"deadline = "1m""#)).await;
    }
    site.cluster.restart_with(3, "leave_on_terminate = true").await.unwrap();
    let script = format!(
        "echo $RELEASE >>../alloc/data/log; cp ../alloc/data/log {}; [ $RELEASE = 0 ] || exec sleep 3600; \
         trap '' INT; until [ -e {} ]; do sleep 0.1; done",
        site.file("log"),
        site.file("go"),
    );
    let web = service("web")
        .migrating()
        .with(block("update", "max_parallel = 0"))
        .with_on_task(r#"kill_timeout = "30s""#)
        .runs(script);
    let run = async |job: JobFile, node| {
        site.run(&job.with(only_on(node))).await;
        site.until("web", "the placement", |seen| seen.allocs.len() == node).await;
    };
    let has = async |lines: &[&str]| await_lines(&site, "log", lines).await;
    run(web.clone(), 1).await;
    has(&["0"]).await;
    run(web.changed(), 2).await;
    run(web.changed().changed(), 3).await;
    site.until("web", "the end of the second", |seen| seen.allocs[1].status == "complete").await;
    // The second one is the only way to the first.
    site.put("/v1/system/gc", json!({})).await;
    assert_eq!(site.see("web").await.allocs.len(), 3);
    site.write("go", "");
    has(&["0", "2"]).await;

    // An agent that drains its node stays until the disk has been fetched.
    site.run(&web.changed().changed()).await;
    site.evaluated("web").await;
    site.cluster.stop(3).await.unwrap();
    await_lines(&site, "log", &["0", "2", "2"]).await;
}

/// A job that appends its release to a file on its disk, and copies that file to `log`.
fn keeping_a_log(site: &Site) -> JobFile {
    let script = format!(
        "echo $RELEASE >>../alloc/data/log; cp ../alloc/data/log {}; exec sleep 3600",
        site.file("log")
    );
    service("web").migrating().with(block("update", "max_parallel = 0")).runs(script)
}

#[tokio::test]
async fn a_disk_outlasts_a_collection_and_a_successor_that_is_stopped_before_it_has_it() {
    let mut site = Site::start(1).await;
    let last = format!(
        "task \"last\" {{\ndriver = \"raw_exec\"\n{}{}{}}}",
        block("lifecycle", r#"hook = "poststop""#),
        block("logs", "max_files = 1, max_file_size = 1"),
        block("config", r#"command = "/bin/true""#),
    );
    site.run(&keeping_a_log(&site).with(last)).await;
    await_lines(&site, "log", &["0"]).await;
    site.drain(1).await;
    site.until("web", "its end", |seen| seen.count("complete") == 1).await;
    site.until_node(1, "the end of the drain", |node| node["Drain"] == false).await;
    site.await_evaluations().await;
    site.put("/v1/system/gc", json!({})).await;

    site.suspend(1);
    site.add_node("").await;
    let second = site.until("web", "a successor", |seen| seen.allocs.len() == 2).await.allocs[1].id.clone();
    let poststop = async || site.get(&format!("/v1/allocation/{second}")).await["TaskStates"]["last"].take();
    eventually("its arrival", || async { poststop().await.is_object() }).await;
    site.prints(&format!("alloc stop -detach {second}"), 0, "").await;
    site.until("web", "its end", |seen| seen.count("complete") == 2).await;
    assert!(!poststop().await["Events"].to_string().contains("Started"));
    site.resume(1).await;
    await_lines(&site, "log", &["0", "0"]).await;
}

#[tokio::test]
async fn a_disk_that_was_fetched_is_not_fetched_again() {
    let mut site = Site::start(2).await;
    let web = keeping_a_log(&site);
    site.run(&web.with(only_on(1))).await;
    await_lines(&site, "log", &["0"]).await;
    let never = block("template", r#"data = "{{ (nomadVar `nomad/jobs`).v }}", destination = "secrets/v""#);
    site.run(&web.changed().with(only_on(2)).with_on_task(never)).await;
    let events = async || format!("{:?}", site.list("/v1/job/web/allocations").await);
    eventually("the fetch", || async { events().await.contains("was fetched from node") }).await;
    site.cluster.kill(1).unwrap();
    site.run(&web.changed().changed().with(only_on(2))).await;
    await_lines(&site, "log", &["0", "2"]).await;
    let allocs = format!("{:?}", site.list("/v1/job/web/allocations").await);
    assert!(!allocs.contains("Started with"), "{allocs}");
}

#[tokio::test]
async fn attach_says_that_a_full_disk_has_dropped_output() {
    let mut site = Site::start(0).await;
    let Some(Disk(dir)) = &Disk::of_node(&site, 1) else { return };
    site.add_node("").await;
    let (full, filler) = (site.file("full"), dir.join("filler"));
    // The output is more than a pipe holds, so some is copied before there is room again.
    let script =
        format!("echo begun >&2; until [ -e {full} ]; do sleep 0.1; done; seq 100000; rm {filler:?}");
    site.write("dump.hcl", &of_type("batch", "dump").runs(script).text());
    let command = site.begin("job run -attach dump.hcl");
    command.await_error("begun").await;
    assert!(fs::write(filler, vec![1; 100 << 20]).is_err());
    site.write("full", "");
    let (exit, _, said) = command.end().await;
    assert!(exit == 0 && said.contains("its node could not store all of it"), "{said}");
}
