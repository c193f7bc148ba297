//! PriorityComesFirst, and what a plan or a stop does not start.

use serde_json::Value;
use tests::eventually::eventually;

use crate::setups::job_file::{JobFile, NEVER, of_type, only_on, update};
use crate::setups::site::Site;

/// A node has room for one of these on each of its addresses. The port is never opened.
fn wide(id: String, priority: u32) -> JobFile {
    of_type("batch", id.leak())
        .with_on_job(format!("priority = {priority}"))
        .with("network {\n port \"p\" { static = 9 }\n}")
}

#[tokio::test]
async fn freed_room_goes_to_the_highest_priority() {
    let site = Site::start(1).await;
    site.run(&wide("high0".into(), 90)).await;
    site.await_evaluations().await;
    for number in 0..12 {
        site.run(&wide(format!("low{number}"), 20)).await;
    }
    site.await_evaluations().await;
    for round in 1..=3 {
        site.run(&wide(format!("high{round}"), 90)).await;
        site.await_evaluations().await;
        let before = site.list("/v1/allocations").await;
        site.stop(&format!("high{}", round - 1)).await;
        let placed = eventually("a placement", || async {
            let is_new = |alloc: &Value| before.iter().all(|earlier| earlier["ID"] != alloc["ID"]);
            site.list("/v1/allocations").await.into_iter().find(is_new).ok_or(())
        });
        assert_eq!(placed.await["JobID"], format!("high{round}"));
    }
}

#[tokio::test]
async fn stopped_batch_work_follows_its_reschedule_block_unless_it_is_restarted() {
    let site = Site::start(1).await;
    site.run(&of_type("batch", "once").with(NEVER)).await;
    site.until("once", "the first run", |once| once.live().len() == 1).await;
    site.prints("job restart -reschedule -yes once", 0, "successfully").await;
    let second =
        site.until("once", "the second run", |once| once.allocs.len() == 2 && once.live().len() == 1).await;
    site.prints(&format!("alloc stop -detach {}", second.live()[0].id), 0, "").await;
    site.until("once", "its end", |once| once.count("complete") == 2).await;
    assert_eq!(site.evaluated("once").await.allocs.len(), 2);
}

#[tokio::test]
async fn a_system_job_reports_no_false_failure_and_has_at_most_max_parallel_canaries() {
    let site = Site::start(2).await;
    let one = of_type("system", "one").with(update("max_parallel = 1")).with(only_on(1));
    site.deploy(&one).await;
    site.write("one.hcl", &one.text());
    site.prints("job plan one.hcl", 0, "All tasks successfully allocated").await;

    let all = of_type("system", "all").with(update("max_parallel = 1, canary = 100"));
    site.deploy(&all).await;
    site.run(&all.changed()).await;
    site.until("all", "a healthy canary", |all| all.healthy(1).len() == 1).await;
    assert_eq!(site.evaluated("all").await.live_of(0).len(), 1);
    site.promote("all").await.unwrap();
}
