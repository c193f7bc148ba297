//! The commands for the members of a protected group. The stories test the rules behind them.

use tests::eventually::eventually;

use crate::setups::job_file::{JobFile, block, service, update};
use crate::setups::site::Site;

/// Two members on two nodes, each with a volume of its own. A member serves while no file `broken-INDEX` exists.
fn members(site: &Site) -> JobFile {
    let test = format!("! test -e {}-$NOMAD_ALLOC_INDEX", site.file("broken"));
    let check = format!(
        "check {{\ntype = \"script\"\ncommand = \"/bin/sh\"\nargs = [\"-c\", {test:?}]\ninterval = \"1s\"\ntimeout = \"1s\"\n}}"
    );
    service("db")
        .count(2)
        .with("protected = true")
        .with(block("constraint", "distinct_hosts = true"))
        .with(block("volume \"data\"", "create = true, per_alloc = true"))
        .with(update("health_check = \"checks\""))
        .with_on_task(format!("service {{\nname = \"db\"\n{check}\n}}"))
}

async fn until_explained(site: &Site, field: &str, count: usize) {
    eventually(field, async || {
        let explained = site.get("/v1/job/db/explain").await;
        if explained[field].as_array().map_or(0, Vec::len) == count { Ok(()) } else { Err(explained) }
    })
    .await;
}

#[tokio::test]
async fn an_update_waits_for_a_held_member_until_an_operator_proceeds() {
    let site = Site::start(2).await;
    let db = site.deploy(&members(&site)).await;
    let (held, other) = (&db.allocs[0], &db.allocs[1]);
    site.prints(&format!("alloc release {}", held.id), 1, "the allocation is not held").await;
    site.prints("job proceed db", 1, "No stop of job").await;
    site.prints(&format!("alloc hold {}", held.id), 0, "is held stopped on").await;
    assert_eq!(site.get(&format!("/v1/allocation/{}", held.id)).await["ClientStatus"], "complete");
    assert_eq!(site.get("/v1/job/db/explain").await["Attention"]["Kind"], "maintenance");

    site.prints("job explain db", 0, "An operator holds one of its members stopped").await;
    site.prints("job restart -yes db", 0, "is protected and has only 1 of its 2 members").await;

    site.write("job.hcl", &members(&site).changed().text());
    let (_, plan) = site.command("job plan job.hcl").await;
    assert!(plan.contains(&format!("The update waits before it stops {}", other.name)), "{plan}");
    site.run(&members(&site).changed()).await;
    assert_eq!(site.evaluated("db").await.allocs.len(), 2);
    site.prints("job explain db", 0, "`drover job proceed db`").await;
    site.prints("job proceed db", 0, &held.name).await;
    site.until("db", "success without it", |db| db.deployment(1) == "successful").await;
    site.prints(&format!("alloc release {}", held.id), 0, &format!("{} runs on", held.name)).await;
    assert_eq!(site.see("db").await.live_of(1).len(), 2);
    site.prints(&format!("alloc hold {}", held.id), 1, "it has a replacement").await;
}

#[tokio::test]
async fn a_machine_with_a_member_is_drained_while_the_rest_serves_and_made_eligible_again() {
    let site = Site::start(2).await;
    let db = site.deploy(&members(&site)).await;
    let node =
        site.get(&format!("/v1/allocation/{}", db.allocs[0].id)).await["NodeID"].as_str().unwrap().to_owned();
    let other = if db.allocs[0].name.ends_with("[0]") { "broken-1" } else { "broken-0" };
    site.write(other, "");
    until_explained(&site, "NotServing", 1).await;
    let drain = site.begin(&format!("node drain -enable -keep-protected -yes {node}"));
    drain.await_error("Do not turn that machine off yet").await;
    std::fs::remove_file(site.file(other)).unwrap();
    let (status, output, _) = drain.end().await;
    assert!(status == 0 && output.contains("The machine may restart now"), "{output}");

    site.prints(&format!("node eligibility -enable {node}"), 0, "eligible for scheduling").await;
    assert!(site.get(&format!("/v1/node/{node}")).await["DrainStrategy"].is_null());
    let after = site.evaluated("db").await;
    assert_eq!((after.allocs.len(), after.live().len()), (2, 2));
}

#[tokio::test]
async fn a_lower_count_warns_that_it_keeps_a_member_which_does_not_serve() {
    let site = Site::start(2).await;
    let db = site.deploy(&members(&site)).await;
    site.write("broken-0", "");
    until_explained(&site, "NotServing", 1).await;
    let first = db.allocs.iter().find(|alloc| alloc.name == "db.g[0]").unwrap();
    assert_eq!(site.get("/v1/job/db/explain").await["NotServing"][0], first.id.as_str());
    site.write("job.hcl", &members(&site).count(1).text());
    site.prints("job plan job.hcl", 1, "stops db.g[1], which serves, and keeps db.g[0]").await;
    site.prints("job scale -detach db g 1", 0, "stops db.g[1], which serves, and keeps db.g[0]").await;
}

#[tokio::test]
async fn making_a_node_eligible_in_the_middle_of_a_drain_names_the_way_out() {
    let site = Site::start(1).await;
    site.run(&crate::setups::job_file::of_type("batch", "long")).await;
    site.until("long", "its start", |long| long.live().len() == 1).await;
    site.prints("node drain -enable -detach -yes client1", 0, "strategy set").await;
    site.prints("node eligibility -enable client1", 1, "drover node drain -disable").await;
}

#[tokio::test]
async fn an_early_revert_keeps_the_cause_of_a_task_that_was_between_two_crashes() {
    let site = Site::start(1).await;
    let web = service("web")
        .with(update("auto_revert = true, healthy_deadline = \"5s\", min_healthy_time = \"1s\""))
        .with(block("restart", "attempts = 2, delay = \"10m\", interval = \"1h\""));
    site.deploy(&web).await;
    site.run(&web.runs("exit 7")).await;
    site.until("web", "the revert", |web| web.healthy(2).len() == 1).await;
    let explained = site.get("/v1/job/web/explain").await;
    assert_eq!(explained["FailedDeployment"]["Failures"][0]["ExitCode"], 7, "{explained}");
}

#[tokio::test]
async fn a_drain_does_not_say_that_the_allocations_of_a_silent_node_have_stopped() {
    let site = Site::watchful(1).await;
    site.deploy(&service("web").with(update(""))).await;
    site.suspend(1);
    site.prints(
        "node drain -enable -force -yes client1",
        0,
        "1 of its allocations are lost and may still run",
    )
    .await;
    site.resume(1).await;
}
