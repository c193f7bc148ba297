//! The reasons that commands, pages and logs give when a job fails or waits.

use serde_json::Value;
use tests::eventually::eventually;

use crate::setups::job_file::{NEVER, NO_RESTART, block, only_on, service, update};
use crate::setups::seen::text;
use crate::setups::site::Site;

const HOUR_NS: i64 = 3_600_000_000_000;

/// Waits until the first failure of a job has a reason with this part, and returns it.
async fn failure(site: &Site, job: &str, part: &str) -> Value {
    eventually(part, || async {
        let explanation = site.get(&format!("/v1/job/{job}/explain")).await;
        let first = &explanation["Groups"][0]["Failures"][0];
        let found = first["Reason"].as_str().is_some_and(|reason| reason.contains(part));
        if found { Ok(first.clone()) } else { Err(explanation.to_string()) }
    })
    .await
}

/// Waits until `job explain` says that a job waits for this.
async fn waits_for(site: &Site, job: &str, part: &str) {
    eventually(part, || async {
        let waits = site.get(&format!("/v1/job/{job}/explain")).await["Waits"].to_string();
        if waits.contains(part) { Ok(()) } else { Err(waits) }
    })
    .await;
}

async fn logs(site: &Site, agent: usize, parts: &[&str]) {
    eventually(&format!("a log line with {parts:?}"), || async {
        let log = site.cluster.log(agent);
        if log.lines().any(|line| parts.iter().all(|part| line.contains(part))) { Ok(()) } else { Err(log) }
    })
    .await;
}

#[tokio::test]
async fn the_command_and_the_page_give_the_same_reason_and_the_next_attempt() {
    let site = Site::start(1).await;
    let restart = block("restart", r#"attempts = 1, delay = "1h", interval = "9h", mode = "fail""#);
    let reschedule = block("reschedule", r#"delay = "1h", delay_function = "constant", unlimited = true"#);
    site.run(&service("restarts").with(restart).runs("exit 3")).await;
    site.run(&service("moves").with(NO_RESTART).with(reschedule).runs("exit 3")).await;
    for (job, reason) in [
        ("restarts", "Task t restarted 1 time on client1. Exit Code: 3. It will be restarted."),
        ("moves", "Task t failed on client1. Exit Code: 3. The allocation will be replaced."),
    ] {
        let failure = failure(&site, job, reason).await;
        let next_ns = api::time::parse_rfc3339(&text(&failure["NextAttempt"])).unwrap();
        let ahead_ns = next_ns - runtime::Clock::system().now_ns();
        assert!((HOUR_NS / 2..HOUR_NS * 2).contains(&ahead_ns) && failure["ExitCode"] == 3, "{failure}");
        let (_, explained) = site.command(&format!("job explain {job}")).await;
        assert!(explained.contains(&format!("{reason} Next attempt: 2")), "{explained}");
        assert!(!explained.contains("capacity is available"), "{explained}");
        let page = reqwest::get(format!("{}/ui/jobs/{job}@default", site.cluster.address(0))).await.unwrap();
        let page = page.text().await.unwrap();
        assert!(page.contains(&format!("{reason} Next attempt: <time")), "{page}");
    }
}

#[tokio::test]
async fn a_deployment_says_what_it_waits_for() {
    let site = Site::start(1).await;
    let web = service("web");
    site.deploy(&web.with(update(""))).await;
    site.run(&web.with(update("canary = 1")).changed()).await;
    waits_for(&site, "web", "The canaries of version 1 are healthy and wait for promotion.").await;
    site.pause("web", true).await;
    waits_for(&site, "web", "is paused until an operator resumes it").await;
    site.run(&service("slow").with(update(r#"min_healthy_time = "2m""#))).await;
    waits_for(&site, "slow", "slow.g[0] on client1, which has not been found healthy yet").await;
    site.run(&service("homeless").with(only_on(9))).await;
    waits_for(&site, "homeless", "a node for 1 allocation of group g").await;
    site.run(&service("bad").with(NO_RESTART).with(NEVER).runs("exit 1")).await;
    waits_for(&site, "bad", "No more allocations are updated until a new version is submitted.").await;
}

#[tokio::test]
async fn job_run_prints_why_a_task_fails_also_if_the_update_is_reverted() {
    let site = Site::start(1).await;
    let web = service("web").with(update(r#"auto_revert = true, min_healthy_time = "1s""#));
    let web = web.with(NO_RESTART).with(NEVER);
    site.deploy(&web).await;
    site.write("web.hcl", &web.runs("exit 7").text());
    site.prints("job run web.hcl", 1, "Task t failed on client1. Exit Code: 7.").await;
    site.prints("job explain web", 0, "The deployment of version 1 failed").await;
}

#[tokio::test]
async fn missing_drivers_are_named_with_the_reason() {
    let site = Site::start(1).await;
    let web = service("web").with(update("max_parallel = 0"));
    site.write("web.hcl", &web.text().replace("raw_exec", "podman"));
    let why = r#"driver "podman" is disabled or unknown on 1 node"#;
    for (line, status) in
        [("job plan web.hcl", 1), ("job run web.hcl", 2), ("job status web", 0), ("job explain web", 0)]
    {
        site.prints(line, status, why).await;
    }
}

#[tokio::test]
async fn logs_warn_of_a_task_that_fails_validation_and_of_a_lost_node() {
    let site = Site::watchful(1).await;
    site.write("web.hcl", &service("web").text().replace("args ", "arguments "));
    site.prints("job run -detach web.hcl", 0, "successful").await;
    logs(&site, 1, &["WARN", "Failed Validation", "web", "arguments"]).await;
    site.suspend(1);
    logs(&site, 0, &["WARN", "Node heartbeat missed", "client1"]).await;
}

#[tokio::test]
async fn explain_tells_of_an_allocation_that_has_stayed_and_of_a_stand_in_that_will_come() {
    let site = Site::watchful(1).await;
    let later = block("reschedule", r#"delay = "1h", delay_function = "constant", unlimited = true"#);
    let web = service("web").with(update("")).with(block("disconnect", r#"lost_after = "9h""#)).with(later);
    site.deploy(&web).await;
    site.deploy(&web.count(2)).await;
    let explained = site.get("/v1/job/web/explain").await.to_string();
    assert_eq!(explained.matches("stayed there through an update in place").count(), 1, "{explained}");
    site.silence(1).await;
    failure(&site, "web", "The allocation will be replaced.").await;
}
