//! `job run -force`, and the queue of a parameterized job.

use super::once;
use crate::job_file::{block, service, update};
use crate::seen::text;
use crate::site::Site;

#[tokio::test]
async fn force_replaces_the_allocations_of_an_unchanged_service() {
    let site = Site::start(1).await;
    let web = service("web").with(update(""));
    let before = site.deploy(&web).await;
    site.save(&web);
    site.prints("job plan web", 0, "").await;
    site.prints("job plan -force web", 1, "-force web").await;
    site.prints("job run -force -detach web", 0, "").await;
    let after = site.until("web", "the rollout", |web| web.deployment(1) == "successful").await;
    assert_ne!(after.live()[0].id, before.live()[0].id);
    site.prints("job plan web", 0, "").await;
}

#[tokio::test]
async fn children_wait_in_order_and_show_their_place() {
    let site = Site::start(1).await;
    let marks = site.file("marks");
    let mark = |word| format!("echo {word}$NOMAD_META_n >> {marks}");
    let script = format!("{}; {}; {}; echo done; exit $NOMAD_META_n", mark("+"), site.gate("go"), mark("-"));
    let queue = block("parameterized", r#"max_running = 1, meta_required = ["n"]"#);
    site.run(&once("report", script).with_on_job(queue)).await;
    site.prints("job dispatch -detach -meta=n=0 report", 0, "Dispatched Job ID").await;
    site.await_words("marks", 1).await;
    site.prints("job dispatch -meta=n=1 report", 0, "Queue Position    = 1").await;
    let last = site.begin("job dispatch -attach -meta=n=2 report");
    last.await_error("queue").await;

    let children = site.children("report").await;
    let waiting = children.iter().find(|child| child["QueuePosition"] == 2).unwrap();
    let (_, status) = site.command(&format!("job status {}", text(&waiting["ID"]))).await;
    assert!(status.contains("Queue Position = 2"), "{status}");
    site.prints("job status report", 0, "Queue Position").await;
    assert!(site.page("/ui/jobs/report@default").await.contains("Running at most"));

    site.write("go", "");
    let (exit, out, _) = last.end().await;
    assert_eq!((exit, out.as_str()), (2, "done\n"));
    assert_eq!(site.words("marks"), ["+0", "-0", "+1", "-1", "+2", "-2"]);
}

#[tokio::test]
async fn a_finished_child_that_is_scaled_goes_to_the_back_of_the_queue() {
    let site = Site::start(1).await;
    let script = "[ $NOMAD_META_n = 0 ] || exec sleep 3600";
    let queue = block("parameterized", r#"max_running = 1, meta_required = ["n"]"#);
    site.run(&once("report", script).with_on_job(queue)).await;
    site.prints("job dispatch -attach -meta=n=0 report", 0, "").await;
    let finished = text(&site.children("report").await[0]["ID"]);
    site.prints("job dispatch -detach -meta=n=1 report", 0, "").await;
    site.prints(&format!("job scale -detach {finished} 2"), 0, "").await;
    site.prints(&format!("job status {finished}"), 0, "Queue Position = 1").await;
}
