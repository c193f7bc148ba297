//! `job wait`, `dispatch -wait`, `-attach` and `depends_on` agree on whether batch work is done.

use serde_json::json;

use crate::setups::job_file::{NEVER, NO_RESTART, block, of_type, only_on};
use crate::setups::site::Site;

/// `job wait` fails with this reason, and a job that depends on `job` gets no further.
async fn is_undone(site: &Site, job: &str, why: &str) {
    site.prints(&format!("job wait -timeout 60s {job}"), 1, why).await;
    let complete = block(&format!("depends_on {job:?}"), r#"condition = "complete""#);
    site.run(&of_type("batch", "next").with_on_job("parameterized {}\n").with_on_job(complete)).await;
    site.prints("job dispatch -wait next", 1, "That job has failed").await;
}

#[tokio::test]
async fn work_that_a_drain_has_ended_is_undone_even_if_other_nodes_have_done_theirs() {
    let mut site = Site::start(1).await;
    site.run(&of_type("batch", "once")).await;
    site.until("once", "its start", |job| job.count("running") == 1).await;
    site.add_node("").await;
    site.run(&of_type("sysbatch", "each").runs("[ ${node.unique.name} = client2 ] || exec sleep 3600")).await;
    site.until("each", "one end", |job| job.count("running") == 1 && job.count("complete") == 1).await;
    let (_, said) = site.command("operator whatif -drain client1").await;
    assert_eq!(said.matches("batch work is not moved").count(), 2, "{said}");
    site.on_node(1, "drain", json!({ "DrainSpec": { "Deadline": -1 } })).await;
    for (job, count) in [("once", 1), ("each", 2)] {
        site.until(job, "its end", |job| job.count("complete") == count).await;
        site.prints("operator attention", 2, &format!("A drain of client1 has ended {job}.g[0]")).await;
        is_undone(&site, job, "A drain of client1 has ended").await;
        site.prints(&format!("job acknowledge {job}"), 0, "").await;
    }
}

#[tokio::test]
async fn work_that_has_run_out_of_time_is_undone() {
    let site = Site::start(1).await;
    site.run(&of_type("batch", "slow").with("max_run_duration = \"1s\"\n")).await;
    site.until("slow", "its end", |job| job.count("complete") == 1).await;
    is_undone(&site, "slow", "max_run_duration has ended slow.g[0] on client1").await;
}

#[tokio::test]
async fn a_time_limit_that_passes_while_a_sidecar_stops_leaves_the_work_done() {
    let site = Site::start(1).await;
    let deaf = r#"task "deaf" {
      driver       = "raw_exec"
      kill_timeout = "10s"
      logs {
        max_files     = 1
        max_file_size = 1
      }
      lifecycle {
        hook    = "prestart"
        sidecar = true
      }
      config {
        command = "/bin/sh"
        args    = ["-c", "trap '' INT TERM; sleep 60"]
      }
    }
    max_run_duration = "8s"
    "#;
    site.run(&of_type("batch", "quick").with(deaf).runs("sleep 1")).await;
    site.until("quick", "its end", |job| job.count("complete") == 1).await;
    let allocs = site.list("/v1/job/quick/allocations").await;
    assert_eq!(allocs[0]["ClientDescription"], "allocation exceeded max_run_duration");
    site.prints("job wait -timeout 60s quick", 0, "has reached").await;
}

#[tokio::test]
async fn a_sysbatch_job_that_has_found_no_node_has_not_done_its_work() {
    let site = Site::start(1).await;
    site.run(&of_type("sysbatch", "each").with(only_on(2))).await;
    is_undone(&site, "each", "has found no node").await;
}

#[tokio::test]
async fn work_that_an_operator_has_stopped_without_another_attempt_is_undone() {
    let site = Site::start(1).await;
    site.run(&of_type("batch", "once").with(NEVER)).await;
    let seen = site.until("once", "its start", |job| job.count("running") == 1).await;
    site.prints(&format!("alloc stop {}", seen.allocs[0].id), 0, "").await;
    is_undone(&site, "once", "An operator has stopped once.g[0]").await;
}

#[tokio::test]
async fn a_node_that_joins_later_leaves_finished_sysbatch_work_done() {
    let mut site = Site::start(1).await;
    site.run(&of_type("sysbatch", "each").runs("true")).await;
    site.until("each", "its end", |job| job.count("complete") == 1).await;
    site.add_node("").await;
    site.prints("job wait -timeout 60s each", 0, "has reached").await;
}

#[tokio::test]
async fn work_is_done_if_its_second_attempt_succeeds() {
    let site = Site::start(1).await;
    let again = block("reschedule", r#"attempts = 1, interval = "1h", delay = "5s", unlimited = false"#);
    let tried = site.file("tried");
    let work = of_type("batch", "work").with_on_job("parameterized {}\n").with(NO_RESTART).with(again);
    site.run(&work.runs(format!("[ -e {tried} ] || ! touch {tried}"))).await;
    site.prints("job dispatch -wait work", 0, "has done its work").await;
}

#[tokio::test]
async fn the_delay_after_an_operators_stop_is_explained() {
    let site = Site::start(1).await;
    let later = block("reschedule", r#"attempts = 1, interval = "1h", delay = "10m", unlimited = false"#);
    site.run(&of_type("batch", "once").with(later)).await;
    let seen = site.until("once", "its start", |job| job.count("running") == 1).await;
    site.prints(&format!("alloc stop -detach {}", seen.allocs[0].id), 0, "").await;
    site.until_explained("once", "An operator has stopped once.g[0]. By its reschedule block").await;
}
