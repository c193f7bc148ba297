//! The cache of the jobs that are sent to nodes.

use std::sync::Arc;

use model::Job;
use model::codec::encode;
use server::rpc::agent::encoded_jobs::EncodedJobs;

#[test]
fn each_job_gets_its_own_encoding_and_memory_stays_bounded() {
    let jobs = EncodedJobs::default();
    for version in 0..100 {
        let mut job = Arc::new(Job { version, name: "n".repeat(100_000), ..Job::default() });
        assert_eq!(jobs.of(&job).as_ptr(), jobs.of(&job).as_ptr());
        Arc::make_mut(&mut job).stop = true;
        assert_eq!(jobs.of(&job), encode(&*job));
    }
    assert!(jobs.count() < 50);
}
