//! A node is one machine, whatever becomes of its disk, its drivers and its clock.

use std::fs;
use std::process::Command;

use serde_json::json;
use tests::eventually::eventually;
use tests::fault::host::BadHosts;

use super::node_bad_days::await_log;
use crate::setups::job_file::{JobFile, NO_RESTART, SOON, block, of_type, service, update};
use crate::setups::seen::text;
use crate::setups::site::Site;

/// Runs a job that is never replaced, and returns its process. Each start adds its own to the file `pids`.
async fn run_database(site: &Site, job: JobFile) -> String {
    let script = format!("echo $$ >>{}; exec sleep 3600", site.file("pids"));
    site.run(&job.with(block("disconnect", "replace = false")).runs(script)).await;
    site.until("db", "its start", |seen| seen.count("running") == 1).await;
    starts(site, 1).await
}

async fn starts(site: &Site, count: usize) -> String {
    eventually("a start", async || site.words("pids").into_iter().nth(count - 1).ok_or("none yet")).await
}

fn runs(pid: &str) -> bool {
    fs::read_to_string(format!("/proc/{pid}/stat")).is_ok_and(|stat| !stat.contains(") Z "))
}

fn clone_disk(site: &Site) {
    let copy = Command::new("cp").args(["-a", &site.file("client1"), &site.file("client2")]).status();
    assert!(copy.unwrap().success());
}

fn firmware(number: u8) -> [(&'static str, String); 1] {
    [("DROVER_TEST_FIRMWARE_UUID", format!("00000000-0000-4000-8000-{number:012}"))]
}

fn restart_on(site: &mut Site, machine: u8) {
    let [(name, uuid)] = firmware(machine);
    site.cluster.kill(1).unwrap();
    site.cluster.spawn_with(1, &[(name, &uuid)]).unwrap();
}

async fn until_told(site: &Site, line: &str, part: &str) {
    eventually(part, async || {
        let (_, told) = site.command(line).await;
        told.contains(part).then_some(()).ok_or(told)
    })
    .await;
}

#[tokio::test]
async fn a_copy_of_a_node_starts_nothing_until_an_operator_admits_it() {
    let mut site = Site::watchful(1).await;
    let pid = run_database(&site, service("db").with(block("restart", r#"delay = "1s""#))).await;
    clone_disk(&site);
    site.cluster.add_client("").unwrap();
    await_log(&site, 2, "another agent is this node").await;
    for agent in [1, 2] {
        until_told(&site, "operator attention", site.cluster.address(agent).trim_start_matches("http://"))
            .await;
    }
    let path = format!("/v1/node/{}", text(&site.list("/v1/nodes").await[0]["ID"]));
    let copy = async |site: &Site| text(&site.get(&path).await["KnownCopies"][0]["ID"]);
    let first = copy(&site).await;
    site.prints(&format!("node copies -admit={first} client1"), 1, "still answers").await;

    site.silence(1).await;
    site.cluster.kill(2).unwrap();
    site.cluster.spawn(2).unwrap();
    let second =
        eventually("its next run", async || Some(copy(&site).await).filter(|id| *id != first).ok_or("none"))
            .await;
    site.cluster.kill(1).unwrap();
    site.cluster.spawn(1).unwrap();
    site.until_node(1, "the return", |node| node["Status"] == "ready").await;
    assert!(runs(&pid) && site.words("pids").len() == 1);

    site.cluster.kill(1).unwrap();
    site.prints(&format!("agent -config {} -end-tasks", site.cluster.config("client1").display()), 0, "")
        .await;
    site.prints(&format!("node copies -admit={second} client1"), 0, "is now the node").await;
    starts(&site, 2).await;
    site.cluster.spawn(1).unwrap();
    await_log(&site, 1, "another agent is this node").await;
    site.cluster.kill(1).unwrap();
    site.prints("node copies -forget client2", 0, "forgotten").await;
    site.prints("node copies client2", 0, "No copies").await;
    assert_eq!(site.words("pids").len(), 2);
}

#[tokio::test]
async fn a_machine_with_another_firmware_uuid_stops_nothing_and_starts_no_database_until_it_is_admitted() {
    let mut site = Site::start(0).await;
    site.cluster.add_client_with("", &firmware(1)).unwrap();
    let pid = run_database(&site, service("db").with(block("restart", r#"delay = "1s""#))).await;
    restart_on(&mut site, 2);
    until_told(&site, "operator attention", "`drover node admit ").await;
    site.run(&service("web")).await;
    site.run(&service("queue").with("protected = true")).await;
    site.until("web", "its start", |seen| seen.count("running") == 1).await;
    until_told(&site, "job explain queue", "node awaits `drover node admit`").await;
    assert!(runs(&pid));

    let id = site.see("db").await.allocs[0].id.clone();
    site.prints(&format!("alloc signal -s SIGKILL {id}"), 0, "").await;
    until_told(&site, &format!("alloc status {id}"), "may be a clone").await;
    site.prints("job explain db", 0, "It waits for `drover node admit`").await;
    assert_eq!(site.words("pids").len(), 1);
    site.prints("node admit client1", 0, "is admitted").await;
    starts(&site, 2).await;
    site.until("queue", "its start", |seen| seen.count("running") == 1).await;
    site.prints("node admit client1", 0, "needs no admission").await;
}

#[tokio::test]
async fn a_clone_of_a_silent_node_starts_no_database_and_the_node_can_be_given_back() {
    let mut site = Site::start(0).await;
    site.cluster.add_client_with("", &firmware(1)).unwrap();
    run_database(&site, service("db").with(block("restart", r#"delay = "1s""#))).await;
    let id = site.see("db").await.allocs[0].id.clone();
    site.cluster.kill(1).unwrap();
    clone_disk(&site);
    site.cluster.add_client_with("", &firmware(2)).unwrap();
    until_told(&site, &format!("alloc status {id}"), "may be a clone").await;
    assert_eq!(site.words("pids").len(), 1);

    restart_on(&mut site, 1);
    until_told(&site, "operator attention", "may be that former machine").await;
    site.prints("node admit client2", 1, "has this node's id too").await;
    let node = text(&site.list("/v1/nodes").await[0]["ID"]);
    let direct = site.cluster.put(0, &format!("/v1/client/admit?node_id={node}"), &json!({})).await;
    assert!(direct.unwrap_err().to_string().contains("has this node's id too"));
    site.cluster.kill(2).unwrap();
    let path = format!("/v1/node/{node}");
    let former = text(&site.get(&path).await["KnownCopies"][0]["ID"]);
    site.prints(&format!("node copies -admit={former} client2"), 0, "is now the node").await;
    site.until("db", "the former machine's report", |seen| seen.count("running") == 1).await;
    site.prints("node admit client1", 0, "needs no admission").await;
}

#[tokio::test]
async fn a_task_whose_driver_is_off_is_unknown_and_ends_when_that_is_back() {
    let mut site = Site::start(1).await;
    let pid = run_database(&site, service("db")).await;
    let config = site.cluster.config("client1");
    let good = fs::read_to_string(&config).unwrap();
    site.cluster.kill(1).unwrap();
    fs::write(&config, good.replace("    enabled = true", "    enabled = false")).unwrap();
    site.cluster.spawn(1).unwrap();
    until_told(&site, "job explain db", "It is unknown whether task t").await;
    site.stop("db").await;
    until_told(&site, &format!("alloc status {}", site.see("db").await.allocs[0].id), "Killing").await;
    assert!(runs(&pid) && site.see("db").await.count("running") == 1);
    site.cluster.kill(1).unwrap();
    fs::write(&config, good).unwrap();
    site.cluster.spawn(1).unwrap();
    site.until("db", "its end", |seen| seen.count("complete") == 1).await;
    assert!(!runs(&pid));
}

#[tokio::test]
async fn a_machine_that_has_lost_its_state_ends_its_tasks_and_gets_its_volume_back() {
    let mut site = Site::watchful(1).await;
    let volume =
        site.put("/v1/volume/host/create", json!({ "Volume": { "Name": "data" } })).await["Volume"].take();
    let pid = run_database(
        &site,
        service("db").with(block("volume \"v\"", r#"type = "host", source = "data", sticky = true"#)),
    )
    .await;
    site.silence(1).await;
    site.cluster.kill(1).unwrap();
    fs::remove_dir_all(site.cluster.data_dir(1).join("client")).unwrap();
    let (data, aside) = (text(&volume["HostPath"]), site.file("unmounted"));
    fs::rename(&data, &aside).unwrap();
    site.cluster.spawn(1).unwrap();
    eventually("the end of the old process", async || (!runs(&pid)).then_some(()).ok_or("it runs")).await;
    site.prints("node reclaim -yes client1", 1, "is not on this machine").await;
    fs::rename(&aside, &data).unwrap();
    site.prints("node reclaim -yes client1", 0, "has the host volumes").await;
    starts(&site, 2).await;
    assert_eq!(site.get(&format!("/v1/volume/host/{}", text(&volume["ID"]))).await["HostPath"], data);
    assert_eq!(site.list("/v1/nodes").await.len(), 1);
}

#[tokio::test]
async fn a_nodes_clock_moves_no_delay_and_no_deadline() {
    let mut site = Site::start(0).await;
    let hosts = BadHosts::build(site.cluster.dir()).unwrap();
    hosts.clock("node", 7_200).unwrap();
    site.cluster.add_client_with("", &hosts.environment("node")).unwrap();
    let until_told = format!("until [ -e {} ]; do sleep 0.1; done", site.file("end"));
    site.run(&of_type("batch", "work").with("max_run_duration = \"1h\"").runs(until_told)).await;
    site.run(&service("api").with(NO_RESTART).with(SOON).with(update("max_parallel = 0")).runs("exit 1"))
        .await;
    let id = site.until("work", "its start", |seen| seen.count("running") == 1).await.allocs[0].id.clone();
    hosts.clock("node", 14_400).unwrap();
    site.until("api", "a replacement", |seen| seen.allocs.len() > 1).await;
    // Any order makes the agent look at its timers.
    site.prints(&format!("alloc signal -s SIGCONT {id}"), 0, "").await;
    site.write("end", "");
    site.prints("job wait work", 0, "has reached").await;
}

#[tokio::test]
async fn without_acls_an_agent_that_starts_alone_serves_its_own_routes() {
    let mut site = Site::start(1).await;
    await_log(&site, 1, "session established").await;
    for agent in [0, 1] {
        site.cluster.kill(agent).unwrap();
    }
    site.cluster.spawn(1).unwrap();
    eventually("its own answer", async || site.cluster.get(1, "/v1/client/stats").await).await;
}
