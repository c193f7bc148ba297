//! `job run -force`, and the queue of a parameterized job.

use super::once;
use crate::setups::job_file::{block, service, update};
use crate::setups::seen::text;
use crate::setups::site::Site;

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
    assert_eq!(site.gauge("nomad.queue.waiting", "report").await, Some(2.0));
    let drained = site.begin("job wait report");

    site.write("go", "");
    assert_eq!((drained.end().await.0, site.words("marks").len()), (0, 6));
    let (exit, out, _) = last.end().await;
    assert_eq!((exit, out.as_str()), (2, "done\n"));
    assert_eq!(site.words("marks"), ["+0", "-0", "+1", "-1", "+2", "-2"]);
}

#[tokio::test]
async fn a_finished_child_that_is_started_again_goes_to_the_back_of_the_queue() {
    let site = Site::start(1).await;
    let script = format!("[ $NOMAD_META_n = 0 ] && exit 1; {}", site.gate("go"));
    let queue = block("parameterized", r#"max_running = 1, meta_required = ["n"]"#);
    site.run(&once("report", script).with_on_job(queue)).await;
    for _ in 0..3 {
        site.prints("job dispatch -attach -meta=n=0 report", 1, "has failed").await;
    }
    let failed: Vec<_> = site.children("report").await.iter().map(|child| text(&child["ID"])).collect();
    site.prints("job dispatch -detach -meta=n=1 report", 0, "").await;
    site.prints(&format!("job scale -detach {} 2", failed[0]), 0, "").await;
    site.prints(&format!("job eval -force-reschedule -detach {}", failed[1]), 0, "").await;
    let path = |child: &str| child.replace('/', "%2F");
    site.stop_alloc(&site.see(&path(&failed[2])).await.allocs[0]).await;
    site.await_evaluations().await;
    for (place, child) in (1..).zip(&failed) {
        site.prints(&format!("job status {child}"), 0, &format!("Queue Position = {place}")).await;
        assert_eq!(site.see(&path(child)).await.allocs.len(), 1);
    }
    site.write("go", "");
    for child in &failed {
        site.until(&path(child), "another run", |child| child.allocs.len() > 1).await;
    }
}
