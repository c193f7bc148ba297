//! Garbage collection, which must not change what runs.

use crate::setups::job_file::of_type;
use crate::setups::site::Site;

#[tokio::test]
async fn a_finished_batch_job_does_not_run_again_after_its_evaluations_have_aged() {
    let site = Site::start_with(1, "batch_eval_gc_threshold = \"1s\"\njob_gc_interval = \"1s\"\n").await;
    site.run(&of_type("batch", "once").runs("true")).await;
    let first = site.until("once", "the run", |once| once.count("complete") == 1).await;
    // The allocation of a later job's outdated version is garbage by any rule, so its end shows the collection.
    let later = of_type("batch", "later").runs("true");
    site.run(&later).await;
    site.until("later", "the later run", |later| later.count("complete") == 1).await;
    site.run(&later.changed()).await;
    site.until("later", "the collection", |later| later.allocs.iter().all(|alloc| alloc.version > 0)).await;
    let once = site.evaluated("once").await;
    assert!(once.allocs.iter().all(|alloc| alloc.id == first.allocs[0].id), "it ran again: {once:?}");
}
