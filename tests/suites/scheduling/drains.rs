//! Drains, and what they wait for.

use tests::eventually::eventually;

use crate::setups::job_file::{CHECK, block, only_on, service, update};
use crate::setups::site::Site;

#[tokio::test]
async fn a_drain_waits_until_the_checks_of_a_replacement_pass() {
    let mut site = Site::start(1).await;
    let listen = format!("exec {} demo -serve $NOMAD_PORT_p", tests::bin().display());
    let web = service("web").count(2).with(update(r#"health_check = "checks""#)).with(CHECK);
    let web = web.with(block("migrate", r#"health_check = "checks", min_healthy_time = "200ms""#));
    let on_node_2 = format!("until [ -e {} ]; do sleep 0.2; done", site.file("listen"));
    site.deploy(&web.runs(format!("[ ${{node.unique.name}} = client2 ] && {on_node_2}; {listen}"))).await;
    // Once this slower job has moved, the drain has had every chance to move the other one.
    let slow = block("migrate", r#"health_check = "task_states", min_healthy_time = "2s""#);
    site.deploy(&service("slow").count(2).with(update("")).with(slow)).await;
    site.add_node("").await;
    site.drain(1).await;
    site.until("slow", "the slower job's move", |slow| slow.nodes() == [2, 2]).await;
    site.until("web", "one allocation on each node", |web| web.nodes() == [1, 2]).await;
    site.prints("job explain web", 0, "The drain of client1 waits for web.g[").await;
    site.write("listen", "");
    site.until("web", "the move of the last one", |web| web.nodes() == [2, 2]).await;
}

#[tokio::test]
async fn a_replacement_on_another_node_starts_when_its_predecessor_has_ended() {
    let mut site = Site::start(1).await;
    let marks = site.file("marks");
    let shut_down = format!("trap 'sleep 2; echo down >> {marks}; exit 0' INT TERM");
    let script = format!("{shut_down}; echo up >> {marks}; while :; do sleep 0.2; done");
    site.deploy(&service("db").with(update("")).runs(script)).await;
    site.add_node("").await;
    site.drain(1).await;
    let marks = eventually("three marks", || async {
        Some(site.words("marks")).filter(|marks| marks.len() >= 3).ok_or_else(|| site.words("marks"))
    });
    assert_eq!(marks.await, ["up", "down", "up"]);
}

/// The story of this name has modelled nodes. Here the agent ends the wait by `migrate.healthy_deadline`.
#[tokio::test]
async fn allocations_that_were_found_unhealthy_do_not_hold_a_drain() {
    let mut site = Site::start(1).await;
    let rules = update(r#"health_check = "checks", healthy_deadline = "2s", progress_deadline = "5s""#);
    let migrate = block("migrate", r#"min_healthy_time = "200ms", healthy_deadline = "2s""#);
    site.run(&service("web").count(2).with(rules).with(CHECK).with(migrate)).await;
    site.until("web", "the failure", |web| web.deployment(0) == "failed").await;
    site.add_node("").await;
    site.drain(1).await;
    site.until_node(1, "the end of the drain", |node| node["LastDrain"]["Status"] == "complete").await;
    site.until("web", "the move", |web| web.nodes() == [2, 2]).await;
}

#[tokio::test]
async fn a_drain_names_the_job_that_it_has_stranded() {
    let mut site = Site::start(1).await;
    let [ledger, web] = ["ledger", "web"].map(|id| service(id).with(update("max_parallel = 1")));
    let ledger = ledger.with(only_on(1));
    tokio::join!(site.deploy(&ledger), site.deploy(&web));
    site.add_node("").await;
    let (exit, _, warnings) = site.begin("node drain -enable -yes client1").end().await;
    assert!(exit == 0 && warnings.contains("Job \"ledger\"") && !warnings.contains("\"web\""), "{warnings}");
}
