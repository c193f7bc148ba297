//! Workers that exit by design, and the children of a job that is stopped or explained.

use tests::eventually::eventually;

use crate::setups::job_file::{NEVER, NO_RESTART, block, of_type, service, update};
use crate::setups::site::Site;

#[tokio::test]
async fn a_worker_whose_exits_are_normal_is_deployed_and_needs_no_attention() {
    let site = Site::start(1).await;
    let restart = block("restart", "attempts = 0, mode = \"fail\", clean_exit_is_normal = true");
    let script = format!("echo run >>{}; sleep 0.3; ! test -e {}", site.file("runs"), site.file("broken"));
    // No single run lasts for `min_healthy_time`.
    let worker =
        service("worker").with(restart).with(NEVER).with(update("min_healthy_time = \"2s\"")).runs(script);
    let first = site.deploy(&worker).await.allocs[0].id.clone();
    eventually("further runs", async || if site.words("runs").len() >= 4 { Ok(()) } else { Err("too few") })
        .await;
    let alloc = site.get(&format!("/v1/allocation/{first}")).await;
    assert!(alloc["ClientStatus"] == "running" && alloc["TaskStates"]["t"]["Restarts"] == 0, "{alloc}");
    assert!(site.get("/v1/job/worker/explain").await["Attention"].is_null());

    site.write("broken", "");
    site.until("worker", "the crash", |worker| worker.allocs[0].status == "failed").await;
}

#[tokio::test]
async fn the_report_about_clean_exits_names_the_key_and_batch_work_refuses_it() {
    let site = Site::start(1).await;
    site.run(&service("worker").with(NO_RESTART).with(NEVER).runs("true")).await;
    site.until("worker", "the failure", |worker| worker.allocs.iter().any(|one| one.status == "failed"))
        .await;
    site.prints("job explain worker", 0, "set clean_exit_is_normal = true in its restart block").await;
    site.write(
        "job.hcl",
        &of_type("batch", "once").with(block("restart", "clean_exit_is_normal = true")).text(),
    );
    site.prints("job validate job.hcl", 1, "does not allow restart.clean_exit_is_normal").await;
}

#[tokio::test]
async fn stopping_a_parent_says_what_goes_on_and_one_flag_ends_its_queue() {
    for purge in ["-purge=false", "-purge"] {
        let site = Site::start(1).await;
        let script = format!("echo run >>{}; exec sleep 3600", site.file("runs"));
        site.run(
            &of_type("batch", "export").with_on_job(block("parameterized", "max_running = 1")).runs(script),
        )
        .await;
        for _ in 0..4 {
            site.prints("job dispatch -detach export", 0, "Dispatched").await;
        }
        eventually("the first run", async || site.words("runs").pop().ok_or("none")).await;
        let (status, text) = site.command(&format!("job stop {purge} export")).await;
        assert!(status == 0 && text.contains("1 under way, and 3 in the queue"), "{text}");
        assert!(text.contains("`drover job stop -children export`"), "{text}");
        site.prints("job stop -children export", 0, "stopped: 4").await;
        eventually("the end of all children", async || {
            let children = site.list("/v1/jobs?prefix=export/").await;
            if children.iter().all(|child| child["Status"] == "dead") {
                Ok(())
            } else {
                Err(format!("{children:?}"))
            }
        })
        .await;
        assert_eq!(site.words("runs").len(), 1);
    }
}

#[tokio::test]
async fn the_explanation_of_a_parent_names_its_failed_child() {
    let site = Site::start(1).await;
    let export =
        of_type("batch", "export").with_on_job(block("parameterized", "")).with(NO_RESTART).with(NEVER);
    site.run(&export.runs("exit 3")).await;
    site.prints("job dispatch -detach export", 0, "Dispatched").await;
    let child = site.children("export").await[0]["ID"].as_str().unwrap().to_owned();
    eventually("the failed child", async || {
        let (_, text) = site.command("job explain export").await;
        if text.contains(&format!("The child {child} has failed")) && text.contains("Exit Code: 3") {
            Ok(())
        } else {
            Err(text)
        }
    })
    .await;
}
