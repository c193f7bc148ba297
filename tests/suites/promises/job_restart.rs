//! `job restart` keeps a service available.

use super::node_bad_days::await_lines;
use crate::promises::job_file::service;
use crate::promises::site::Site;

#[tokio::test]
async fn the_next_instance_restarts_only_when_the_last_passes_its_check() {
    let site = Site::start(1).await;
    let steps = site.file("steps");
    let script = format!(
        "cd $NOMAD_TASK_DIR; trap 'rm ready; exit' INT TERM; echo start >>{steps}; sleep 3; echo ready >>{steps}; \
         touch ready; while sleep 0.2; do :; done"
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
}

#[tokio::test]
async fn a_restart_says_when_it_cannot_read_the_checks() {
    let mut site = Site::start(1).await;
    site.deploy(&service("web").count(2)).await;
    site.cluster.kill(1).unwrap();
    site.prints("job restart -yes -on-error=fail web", 1, "Cannot read the checks of allocation").await;
    site.cluster.spawn(1).unwrap();
}
