//! New jobs wait while the scheduler is behind.

use app::jobs::backlog::Backlog;
use futures::FutureExt;

#[tokio::test(start_paused = true)]
async fn a_job_waits_for_room_and_is_refused_if_none_comes() {
    let backlog = Backlog::new(3);
    backlog.note(10, 1);
    let _admitted = backlog.admit(|| 11).now_or_never().unwrap().unwrap();
    assert!(backlog.admit(|| 11).await.is_none(), "one is ready, one unseen and one under way");
    let mut waiting = Box::pin(backlog.admit(|| 11));
    assert!((&mut waiting).now_or_never().is_none());
    backlog.note(11, 1);
    assert!(waiting.await.is_some());
}
