//! `job restart` keeps a service available.

use super::node_bad_days::await_lines;
use crate::promises::job_file::service;
use crate::promises::site::Site;

#[tokio::test]
async fn the_next_instance_restarts_only_when_the_last_passes_its_check() {
    let site = Site::start(1).await;
    let (steps, sick) = (site.file("steps"), site.file("sick"));
    let script = format!(
        "cd $NOMAD_TASK_DIR; trap 'rm ready; exit' INT TERM; echo start >>{steps}; sleep 3; echo ready >>{steps}; \
         touch ready; while sleep 0.2; do rm {sick}-$NOMAD_ALLOC_INDEX 2>/dev/null && rm ready; done"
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
    site.deploy(&service("web").count(2).with_on_task(check).runs(script)).await;
    for flags in ["-yes", "-yes -reschedule"] {
        site.prints("job wait web", 0, "").await;
        site.write("steps", "");
        site.prints(&format!("job restart {flags} web"), 0, "successfully").await;
        await_lines(&site, "steps", &["start", "ready", "start", "ready"]).await;
    }

    // The instance that would be restarted last is the unhealthy one.
    site.prints("job wait web", 0, "").await;
    let allocs = site.cluster.get(0, "/v1/job/web/allocations").await.unwrap();
    let is_last = |alloc: &&serde_json::Value| {
        alloc["ClientStatus"] == "running" && alloc["Name"].as_str().unwrap().ends_with("[1]")
    };
    let id = allocs.as_array().unwrap().iter().find(is_last).unwrap()["ID"].as_str().unwrap();
    site.write("steps", "");
    site.write("sick-1", "");
    let checks = format!("/v1/client/allocation/{id}/checks");
    site.cluster.until(0, &checks, |checks| !checks.to_string().contains("success")).await;
    site.prints("job restart -yes web", 0, &format!("Waiting for the checks of allocation \"{}", &id[..8]))
        .await;
    await_lines(&site, "steps", &["start", "ready", "start", "ready"]).await;
}

#[tokio::test]
async fn a_restart_says_when_it_cannot_read_the_checks() {
    let mut site = Site::start(1).await;
    site.deploy(&service("web").count(2)).await;
    site.cluster.kill(1).unwrap();
    site.prints("job restart -yes -on-error=fail web", 1, "Cannot read the checks of allocation").await;
    site.cluster.spawn(1).unwrap();
}
