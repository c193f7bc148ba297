//! `operator rebalance`, and `migrate { surge = true }`.

use serde_json::json;

use crate::setups::job_file::{CHECK, NEVER, NO_RESTART, block, likes, service, update};
use crate::setups::site::Site;

const QUICK: &str = r#"health_check = "task_states", min_healthy_time = "200ms""#;

#[tokio::test]
async fn a_rebalance_moves_what_betters_a_spread_and_only_when_asked() {
    let mut site = Site::start(1).await;
    let spread = block("spread", r#"attribute = "${node.unique.name}""#);
    let web = service("web").count(4).with(update("max_parallel = 4")).with(block("migrate", QUICK));
    site.deploy(&web.with(spread)).await;
    site.add_node("").await;
    let (exit, table) = site.command("operator rebalance -dry-run").await;
    assert_eq!((exit, table.matches("web.g[").count()), (0, 2), "{table}");
    site.prints("operator rebalance -job=web", 0, "Nothing was moved").await;
    assert_eq!(site.evaluated("web").await.nodes(), [1, 1, 1, 1]);

    site.prints("operator rebalance -job=we -yes", 0, "Nothing is left to move").await;
    let moved = site.until("web", "the moves", |web| web.nodes() == [1, 1, 2, 2]).await;
    assert_eq!(moved.allocs.len(), 6);
    site.prints("operator rebalance -yes", 0, "Nothing to move").await;
    site.prints("operator rebalance -dry-run -json", 0, "\"Pending\": 0").await;
}

#[tokio::test]
async fn a_surge_starts_the_replacement_before_it_stops_the_old_allocation() {
    let mut site = Site::start(1).await;
    let mark = |word| format!("echo {word} >> {}", site.file("marks"));
    let script =
        format!("trap '{}; exit 0' INT TERM; {}; while :; do sleep 0.05; done", mark("down"), mark("up"));
    let migrate = block("migrate", &format!("{QUICK}, surge = true"));
    site.deploy(&service("db").with(update("")).with(migrate).runs(script)).await;
    site.add_node("").await;
    site.drain(1).await;
    assert_eq!(site.await_words("marks", 3).await, ["up", "up", "down"]);
    let after = site.see("db").await;
    assert!(after.nodes() == [2] && after.healthy(0).len() == 1, "{after:?}");
}

#[tokio::test]
async fn a_surge_that_is_called_off_or_fails_leaves_the_old_allocation_running() {
    let mut site = Site::start(1).await;
    let db = service("db").with(update("")).with(block("migrate", &format!("{QUICK}, surge = true")));
    let db = db.with(likes(2)).with(NO_RESTART).with(NEVER);
    let before = site.deploy(&db.runs("[ ${node.unique.name} = client1 ] && exec sleep 3600")).await;
    site.drain(1).await;
    site.until_explained("db", "until a node is found").await;
    site.on_node(1, "drain", json!({ "DrainSpec": null, "MarkEligible": true })).await;
    assert_eq!(site.evaluated("db").await.allocs.len(), 1);

    site.add_node("").await;
    site.prints("operator rebalance -yes", 2, "db.g[0]: ").await;
    let after = site.evaluated("db").await;
    assert!(after.count("failed") == 1 && after.live()[0].id == before.live()[0].id, "{after:?}");
}

#[tokio::test]
async fn a_surge_counts_as_one_allocation_while_it_waits_for_the_time_of_migrate() {
    let mut site = Site::start(1).await;
    let patient = r#"health_check = "task_states", min_healthy_time = "1m", surge = true"#;
    site.deploy(&service("db").with(update("")).with(block("migrate", patient))).await;
    site.add_node("").await;
    site.drain(1).await;
    site.until("db", "the replacement", |db| db.nodes() == [1, 2]).await;
    site.prints("job explain db", 0, "1 of 1 are placed").await;
    site.prints("job explain db", 0, "until its replacement on client2 is healthy").await;
    site.prints("job wait -timeout=1s db", 1, "did not reach").await;
    assert_eq!(site.gauge("nomad.attention.node", "draining").await, Some(1.0));
}

#[tokio::test]
async fn a_full_quota_holds_up_only_a_surge_and_an_unhealthy_replacement_stops_a_move() {
    let mut site = Site::start(1).await;
    let plain =
        |id, migrate: &str| service(id).with(update("max_parallel = 0")).with(block("migrate", migrate));
    site.run(&plain("web", QUICK)).await;
    site.run(&plain("deaf", r#"min_healthy_time = "100ms", healthy_deadline = "1s""#).with(CHECK)).await;
    site.run(&plain("db", &format!("{QUICK}, surge = true")).with(likes(2))).await;
    site.prints("job wait db", 0, "has reached").await;
    let memory =
        site.get("/v1/job/db").await["TaskGroups"][0]["Tasks"][0]["Resources"]["MemoryMB"].as_u64().unwrap();
    let limits = json!([{ "Region": "global", "RegionLimit": { "MemoryMB": 3 * memory } }]);
    site.put("/v1/quota/q", json!({ "Name": "q", "Limits": limits })).await;
    site.prints("namespace apply -quota q default", 0, "").await;
    assert_eq!(site.gauge("nomad.quota.used", "memory").await, Some(3.0 * memory as f64));
    site.add_node("").await;
    let (exit, said) = site.command("operator whatif -drain client1").await;
    assert!(exit == 0 && !said.contains("could not be placed"), "{said}");
    site.prints("operator rebalance -dry-run", 0, "its quota has no room").await;

    site.stop_alloc(&site.see("deaf").await.allocs[0]).await;
    site.prints("job wait deaf", 1, "is unhealthy there").await;
    assert_eq!(site.gauge("nomad.attention.job", "move").await, Some(1.0));
    site.drain(1).await;
    site.until_explained("db", "until its replacement fits into quota \"q\"").await;
}
