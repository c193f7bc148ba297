//! Periodic and parameterized jobs, which run only when they are launched.

use serde_json::json;
use tests::eventually::eventually;

use crate::setups::job_file::{block, of_type};
use crate::setups::seen::text;
use crate::setups::site::Site;

/// Waits until a job has `count` children, or more, with this status.
async fn await_children(site: &Site, job: &str, count: usize, status: &str) {
    eventually(&format!("{count} launches of {job}"), || async {
        let children = site.children(job).await;
        let found = children.iter().filter(|child| child["Status"] == status).count();
        if found >= count { Ok(()) } else { Err(children) }
    })
    .await;
}

#[tokio::test]
async fn a_parameterized_periodic_job_follows_its_schedule_only_when_dispatched() {
    let site = Site::start(0).await;
    let every_second = block("periodic", r#"crons = ["* * * * * * *"]"#);
    site.run(&of_type("batch", "report").with_on_job(&every_second).with_on_job("parameterized {}")).await;
    // The launches of a job with the same schedule show that the times have come.
    site.run(&of_type("batch", "clock").with_on_job(&every_second)).await;
    await_children(&site, "clock", 2, "pending").await;
    assert_eq!(site.children("report").await, [json!(null); 0]);
    let dispatched = site.put("/v1/job/report/dispatch", json!({})).await;
    await_children(&site, &text(&dispatched["DispatchedJobID"]), 1, "pending").await;
}
