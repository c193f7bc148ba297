//! A member that has written files does not start on an empty directory. No job here has a safeguard.

use std::fs;

use serde_json::Value;
use tests::eventually::{eventually, in_memory};

use crate::setups::job_file::{JobFile, block, likes, service, update};
use crate::setups::seen::{Alloc, text};
use crate::setups::site::Site;

/// Two nodes that have a host volume `data` each, in the directories `of-client1` and `of-client2`. Each has the
/// placeholder that a tool for provisioning may leave.
async fn two_nodes() -> Site {
    let mut site = Site::watchful(0).await;
    for directory in ["of-client1", "of-client2"] {
        fs::create_dir(site.file(directory)).unwrap();
        site.write(&format!("{directory}/.keep"), "");
        site.add_node(&block("host_volume \"data\"", &format!("path = {:?}", site.file(directory)))).await;
    }
    site
}

/// A job on the first node, which runs `script` in its host volume.
fn on_volume(site: &Site, id: &'static str, keys: &str, script: &str) -> JobFile {
    let volume = block("volume \"v\"", &format!(r#"type = "host", source = "data"{keys}"#));
    let script = format!("cd {}of-${{node.unique.name}}; {script}; exec sleep 600", site.file(""));
    service(id).with(volume).with(likes(1)).with(update("")).runs(script)
}

/// A job on the first node. Each start adds a row to its disk, and notes in the file of the job's name how many are there.
fn on_disk(site: &Site, id: &'static str) -> JobFile {
    let script = format!("echo row >>local/rows; wc -l <local/rows >>{}; exec sleep 600", site.file(id));
    service(id).migrating().with(likes(1)).with(update("")).runs(script)
}

async fn run_as_sticky(site: &Site, job: &JobFile) {
    site.write("job.hcl", &job.text().replace("migrate = true", "sticky = true"));
    site.prints("job run job.hcl", 0, "").await;
}

async fn claims(site: &Site) -> Vec<Value> {
    site.list("/v1/volumes/claims").await
}

/// Returns the id of the job's claim, once the servers know of its files.
async fn await_claim(site: &Site, job: &str) -> String {
    eventually("a claim", || async {
        claims(site).await.iter().find(|claim| claim["JobID"] == job).map(|claim| text(&claim["ID"]))
    })
    .await
}

async fn await_attention(site: &Site, part: &str) {
    eventually(part, || async { site.command("operator attention").await.1.contains(part) }).await;
}

async fn await_running_on(site: &Site, job: &str, node: usize) -> Alloc {
    let runs = |alloc: &&Alloc| (alloc.node, &*alloc.desired, &*alloc.status) == (node, "run", "running");
    let seen = site.until(job, "its start", |seen| seen.allocs.iter().any(|alloc| runs(&alloc))).await;
    seen.allocs.iter().find(runs).unwrap().clone()
}

async fn await_rows(site: &Site, job: &str, counts: &[&str]) {
    in_memory::eventually("the starts", || (site.words(job).len() >= counts.len()).then_some(())).await;
    assert_eq!(site.words(job), counts);
}

#[tokio::test]
async fn a_writer_waits_for_its_node_until_its_claim_is_deleted() {
    let site = two_nodes().await;
    site.deploy(&on_volume(&site, "db", "", "echo row >>rows")).await;
    let claim = await_claim(&site, "db").await;
    site.silence(1).await;
    await_attention(&site, &format!("`drover volume claim delete {claim:.8}`")).await;
    assert_eq!(site.see("db").await.allocs.len(), 1);

    site.prints(&format!("volume claim delete -y {claim:.8}"), 0, "").await;
    await_running_on(&site, "db", 2).await;
}

#[tokio::test]
async fn a_drain_says_once_that_a_protected_writer_stays() {
    let site = two_nodes().await;
    site.deploy(&on_volume(&site, "db", "", "echo row >>rows").with("protected = true")).await;
    await_claim(&site, "db").await;
    let (_, printed) = site.command("node drain -enable -yes -detach client1").await;
    assert!(printed.contains("stays on this node") && printed.matches("Warning").count() == 1, "{printed}");
}

#[tokio::test]
async fn a_writer_goes_on_where_its_files_have_been_copied_to() {
    let site = two_nodes().await;
    site.deploy(&on_volume(&site, "db", "", "echo row >>rows")).await;
    await_claim(&site, "db").await;
    site.silence(1).await;
    await_attention(&site, "does not start on an empty one").await;
    fs::copy(site.file("of-client1/rows"), site.file("of-client2/rows")).unwrap();
    await_rows(&site, "of-client2/rows", &["row", "row"]).await;
}

#[tokio::test]
async fn a_job_with_only_a_pipe_a_reader_and_caches_fail_over() {
    let site = two_nodes().await;
    site.deploy(&on_volume(&site, "pipe", "", "mkfifo pipe; mkdir -p a/b; ln -s /etc/passwd link")).await;
    site.silence(1).await;
    await_running_on(&site, "pipe", 2).await;
    site.stop("pipe").await;
    site.resume(1).await;

    let jobs = [
        on_volume(&site, "db", "", "echo row >>rows"),
        on_volume(&site, "reader", ", read_only = true", "true"),
        on_volume(&site, "key", ", cache = true", "true"),
        on_volume(&site, "meta", "", "true").with(block("meta", r#"drover_cache = "v""#)),
    ];
    for job in &jobs {
        assert_eq!(site.deploy(job).await.nodes(), [1]);
    }
    await_claim(&site, "db").await;
    site.silence(1).await;
    for job in ["reader", "key", "meta"] {
        await_running_on(&site, job, 2).await;
    }
    assert_eq!(site.see("db").await.allocs.len(), 1);
}

#[tokio::test]
async fn a_cache_key_that_names_nothing_is_refused() {
    let site = Site::start(0).await;
    let meta = block("meta", r#"drover_cache = "typo""#);
    for (job, why) in [
        (service("db").with(&meta), r#"drover_cache has "typo""#),
        (service("db").with_on_job(&meta), "only in the meta block of a group"),
    ] {
        site.write("job.hcl", &job.text());
        site.prints("job run -detach job.hcl", 1, why).await;
    }
}

#[tokio::test]
async fn a_directory_that_was_emptied_between_two_allocations_needs_a_confirmation() {
    let site = two_nodes().await;
    site.deploy(&on_volume(&site, "db", "", "echo row >>rows")).await;
    await_claim(&site, "db").await;
    site.prints("job stop db", 0, "").await;
    site.until("db", "its end", |seen| seen.count("complete") == 1).await;
    fs::remove_file(site.file("of-client1/rows")).unwrap();
    site.prints("job start -detach db", 0, "").await;
    await_attention(&site, r#"Host volume "data" has lost its files"#).await;
    assert!(site.words("of-client1/rows").is_empty());

    let node = text(&site.until_node(1, "its id", |_| true).await["ID"]);
    site.prints(&format!("node repair -volume data {node}"), 0, "").await;
    await_rows(&site, "of-client1/rows", &["row"]).await;
}

#[tokio::test]
async fn a_sticky_disk_outlasts_a_stop_and_the_collections_but_not_a_purge() {
    let site = Site::start(2).await;
    let job = on_disk(&site, "db");
    run_as_sticky(&site, &job).await;
    site.prints("job stop db", 0, "").await;
    site.until("db", "its end", |seen| seen.count("complete") == 1).await;
    site.prints("system gc", 0, "").await;
    let node = text(&site.until_node(1, "its id", |_| true).await["ID"]);
    site.prints(&format!("operator api -X PUT /v1/client/gc?node_id={node}"), 0, "").await;
    site.prints("job start db", 0, "").await;
    await_rows(&site, "db", &["1", "2"]).await;

    site.prints("job stop -purge db", 0, "").await;
    run_as_sticky(&site, &job).await;
    await_rows(&site, "db", &["1", "2", "1"]).await;
}

#[tokio::test]
async fn a_stopped_job_keeps_its_disk_through_the_restore_of_a_backup_that_lacks_it() {
    let mut site = Site::start(2).await;
    site.prints("operator snapshot save -no-key backup", 0, "").await;
    run_as_sticky(&site, &on_disk(&site, "db")).await;
    site.prints("job stop db", 0, "").await;
    site.until("db", "its end", |seen| seen.count("complete") == 1).await;
    site.prints("operator snapshot restore -dry-run -no-key backup", 0, "(stopped); it has data").await;
    site.prints("operator snapshot restore -no-key backup", 0, "").await;
    eventually("the nodes' reports", || async {
        site.get("/v1/operator/snapshot/status").await["Waiting"] == false
    })
    .await;
    site.cluster.restart_with(0, "").await.unwrap();
    site.cluster.leader().await.unwrap();
    site.prints("system gc", 0, "").await;
    site.prints("job start db", 0, "").await;
    await_rows(&site, "db", &["1", "2"]).await;
}

#[tokio::test]
async fn new_servers_learn_of_a_stopped_job_and_its_disk_from_its_node() {
    let mut site = Site::start(2).await;
    site.prints("operator snapshot save -no-key backup", 0, "").await;
    run_as_sticky(&site, &on_disk(&site, "db")).await;
    site.prints("job stop db", 0, "").await;
    site.until("db", "its end", |seen| seen.count("complete") == 1).await;
    site.cluster.kill(0).unwrap();
    site.cluster.wipe(0).unwrap();
    site.cluster.spawn(0).unwrap();
    site.cluster.leader().await.unwrap();
    site.prints("operator snapshot restore -no-key backup", 0, "").await;
    site.cluster.until(0, "/v1/operator/snapshot/status", |status| status["Waiting"] == false).await;
    site.prints("system gc", 0, "").await;
    site.prints("job status db", 0, "dead (stopped)").await;
    site.prints("job start -detach db", 0, "").await;
    await_attention(&site, "`drover job eval db`").await;
    site.prints("job eval -detach db", 0, "").await;
    await_rows(&site, "db", &["1", "2"]).await;
}

#[tokio::test]
async fn templates_and_logs_on_a_sticky_disk_are_no_data() {
    let site = Site::watchful(2).await;
    let template = block("template", r#"data = "port 80", destination = "local/web.conf""#);
    let web = service("web").migrating().with(likes(1)).with(update("")).with_on_task(template);
    run_as_sticky(&site, &web.runs("echo started; exec sleep 600")).await;
    run_as_sticky(&site, &on_disk(&site, "db")).await;
    await_claim(&site, "db").await;
    site.silence(1).await;
    await_running_on(&site, "web", 2).await;
    await_attention(&site, "has its data in its sticky disk on client1").await;
}

#[tokio::test]
async fn a_migrating_disk_is_awaited_until_its_node_returns() {
    let site = Site::watchful(2).await;
    site.deploy(&on_disk(&site, "db")).await;
    await_claim(&site, "db").await;
    site.silence(1).await;
    await_attention(&site, "does not start with an empty disk").await;
    site.resume(1).await;
    await_rows(&site, "db", &["1", "2"]).await;
}

#[tokio::test]
async fn a_task_that_empties_its_migrating_disk_at_its_end_leaves_nothing_to_wait_for() {
    let site = Site::start(2).await;
    let script = "trap 'rm local/rows; exit' INT TERM; echo row >local/rows; sleep 600 & wait";
    site.deploy(&on_disk(&site, "queue").runs(script)).await;
    await_claim(&site, "queue").await;
    site.drain(1).await;
    await_running_on(&site, "queue", 2).await;
}

#[tokio::test]
async fn a_migrating_disk_is_given_up_with_its_claim() {
    let site = Site::watchful(2).await;
    site.deploy(&on_disk(&site, "db")).await;
    let claim = await_claim(&site, "db").await;
    site.silence(1).await;
    await_attention(&site, "does not start with an empty disk").await;
    site.prints(&format!("volume claim delete -y {claim}"), 0, "").await;
    await_rows(&site, "db", &["1", "1"]).await;
}

#[tokio::test]
async fn an_agent_that_has_lost_its_state_sets_the_files_aside() {
    let mut site = Site::watchful(1).await;
    let alloc = site.deploy(&on_disk(&site, "db")).await.allocs[0].id.clone();
    await_claim(&site, "db").await;
    site.cluster.kill(1).unwrap();
    fs::remove_dir_all(site.cluster.data_dir(1).join("client")).unwrap();
    site.cluster.spawn(1).unwrap();
    let rows = site.cluster.data_dir(1).join(format!("alloc/set-aside/{alloc}/t/local/rows"));
    assert_eq!(in_memory::eventually("the files", || fs::read_to_string(&rows).ok()).await, "row\n");
}
