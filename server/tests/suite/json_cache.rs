//! The cache of the JSON of jobs.

use std::sync::Arc;

use api::job::Job;
use api::jobs::JobStub;
use app::jobs::summary::summary_of;
use app::requests::answer_memory::Account;
use bytes::Bytes;
use server::json_cache::{JsonCache, PRUNE_MIN_BYTES, encoded};
use state::JobSummary;

const BYTES_MAX: usize = 32 << 20;

fn job(id: &str) -> Arc<model::Job> {
    Arc::new(model::Job {
        id: id.to_owned(),
        task_groups: vec![model::TaskGroup::default(); 2].into(),
        ..model::Job::default()
    })
}

#[test]
fn cached_json_equals_a_fresh_encoding() {
    let fragments = JsonCache::new(BYTES_MAX);
    let (job, summary) = (job("a"), Arc::new(JobSummary::default()));
    for meta in [false, true, false] {
        let stub = JobStub::new(&job, summary_of(&job, &summary), meta);
        assert_eq!(fragments.stub(&job, &summary, meta).unwrap(), encoded(&stub).unwrap());
    }
    let text = fragments.job(&job, &Account::UNCOUNTED).unwrap().text;
    assert_eq!(text, encoded(&Job::from(&*job)).unwrap());
    assert_eq!(
        text.as_ptr(),
        fragments.job(&job, &Account::UNCOUNTED).unwrap().text.as_ptr(),
        "it was encoded again"
    );
    assert_eq!(
        (Arc::strong_count(&job), Arc::strong_count(&summary)),
        (1, 1),
        "the cache holds a strong reference"
    );
    let wide =
        Arc::new(model::Job { task_groups: vec![model::TaskGroup::default(); 20].into(), ..(*job).clone() });
    assert_eq!(fragments.job(&wide, &Account::UNCOUNTED).unwrap().text, encoded(&Job::from(&*wide)).unwrap());
    let changed = Arc::new(model::Job { priority: 7, ..(*job).clone() });
    assert_ne!(fragments.job(&changed, &Account::UNCOUNTED).unwrap().text, text);
}

#[test]
fn the_cache_holds_at_most_two_generations() {
    let fragments = JsonCache::new(BYTES_MAX);
    let text = Bytes::from(vec![b'x'; BYTES_MAX / 16]);
    let jobs: Vec<_> = (0..100).map(|number| job(&number.to_string())).collect();
    for job in &jobs {
        fragments.job_or(job, || Ok(text.clone())).unwrap();
    }
    let kept = fragments.size();
    assert!(kept.young + kept.old <= 16, "{} and {}", kept.young, kept.old);
}

#[test]
fn replaced_job_versions_are_pruned() {
    let fragments = JsonCache::new(BYTES_MAX);
    let (lasting, summary) = (job("lasting"), Arc::new(JobSummary::default()));
    let text = fragments.job(&lasting, &Account::UNCOUNTED).unwrap();
    for priority in 0..10_000 {
        let changed = Arc::new(model::Job { priority, ..(*lasting).clone() });
        fragments.stub(&changed, &summary, false).unwrap();
    }
    assert_eq!(fragments.job(&lasting, &Account::UNCOUNTED).unwrap().text.as_ptr(), text.text.as_ptr());
    let kept = fragments.size();
    assert!(kept.young_bytes <= 2 * PRUNE_MIN_BYTES && kept.old == 0, "{} bytes", kept.young_bytes);
}
