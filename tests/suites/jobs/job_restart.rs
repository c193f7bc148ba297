//! `job restart` keeps a service available.

use crate::nodes::node_bad_days::await_lines;
use crate::setups::job_file::{JobFile, service, update};
use crate::setups::site::Site;

/// Notes its steps, and is ready three seconds after its start. The file `sick-RELEASE-INDEX` makes it unhealthy.
fn slow_starter(site: &Site) -> JobFile {
    let (steps, sick) = (site.file("steps"), site.file("sick"));
    let script = format!(
        "cd $NOMAD_TASK_DIR; trap 'rm ready; exit' INT TERM; echo start >>{steps}; sleep 3; echo ready >>{steps}; \
         touch ready; while sleep 0.2; do rm {sick}-$RELEASE-$NOMAD_ALLOC_INDEX 2>/dev/null && rm ready; done"
    );
    let check = r#"service {
      name = "web"
      check {
        type     = "script"
        command  = "/bin/sh"
        args     = ["-c", "test -e $NOMAD_TASK_DIR/ready"]
        interval = "1s"
        timeout  = "30s"
      }
    }"#;
    service("web").with_on_task(check).runs(script)
}

/// Makes an instance unhealthy, and restarts the job.
async fn assert_restarts_first(site: &Site, release: u64, index: u64) {
    let allocs = site.list("/v1/job/web/allocations").await;
    let is_meant = |alloc: &&serde_json::Value| {
        alloc["ClientStatus"] == "running"
            && alloc["JobVersion"] == release
            && alloc["Name"] == format!("web.g[{index}]")
    };
    let id = allocs.iter().find(is_meant).unwrap()["ID"].as_str().unwrap();
    let checks = format!("/v1/client/allocation/{id}/checks");
    site.cluster.until(0, &checks, |checks| checks.to_string().contains("success")).await;
    site.write("steps", "");
    site.write(&format!("sick-{release}-{index}"), "");
    site.cluster.until(0, &checks, |checks| !checks.to_string().contains("success")).await;
    site.prints("job restart -yes web", 0, &format!("Waiting for the checks of allocation \"{}", &id[..8]))
        .await;
    await_lines(site, "steps", &["start", "ready", "start", "ready"]).await;
}

#[tokio::test]
async fn the_next_instance_restarts_only_when_the_last_passes_its_check() {
    let site = Site::start(1).await;
    site.deploy(&slow_starter(&site).count(2)).await;
    for flags in ["-yes", "-yes -reschedule"] {
        site.prints("job wait web", 0, "").await;
        site.write("steps", "");
        site.prints(&format!("job restart {flags} web"), 0, "successfully").await;
        assert_eq!(
            site.words("steps"),
            ["start", "ready", "start", "ready"],
            "the last instance is ready too"
        );
    }

    // The instance that would be restarted last is the unhealthy one.
    site.prints("job wait web", 0, "").await;
    assert_restarts_first(&site, 0, 1).await;
}

#[tokio::test]
async fn the_only_instance_of_a_version_is_compared_with_the_other_version() {
    let site = Site::start(1).await;
    let job = slow_starter(&site).count(1).with(update("canary = 1, health_check = \"checks\""));
    site.deploy(&job).await;
    site.run(&job.changed()).await;
    await_lines(&site, "steps", &["start", "ready", "start", "ready"]).await;
    site.cluster.until(0, "/v1/job/web/summary", |summary| summary["Summary"]["g"]["Running"] == 2).await;
    assert_restarts_first(&site, 1, 0).await;
}

#[tokio::test]
async fn a_restart_says_when_it_cannot_read_the_checks() {
    let mut site = Site::start(1).await;
    site.deploy(&service("web").count(2)).await;
    site.cluster.kill(1).unwrap();
    site.prints("job restart -yes -on-error=fail web", 1, "Cannot read the checks of allocation").await;
    site.cluster.spawn(1).unwrap();
}
