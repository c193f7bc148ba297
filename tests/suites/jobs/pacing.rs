//! Work that waits or goes step by step: dependencies, queues, moves and rolling restarts.

mod attach;
mod batch;
mod dependencies;
mod moves;
mod rolling;

use serde_json::Value;
use tests::eventually::eventually;

use crate::setups::job_file::{JobFile, NEVER, NO_RESTART, of_type};
use crate::setups::site::Site;

/// A batch job that gets one attempt.
fn once(id: &'static str, script: impl Into<String>) -> JobFile {
    of_type("batch", id).with(NO_RESTART).with(NEVER).runs(script)
}

impl Site {
    /// Writes the job's file, which is named after its ID.
    fn save(&self, job: &JobFile) {
        self.write(job.id, &job.text());
    }

    /// A shell command that waits until the test has written this file.
    fn gate(&self, name: &str) -> String {
        format!("until [ -e {} ]; do sleep 0.05; done", self.file(name))
    }

    /// Waits until tasks have written at least this many words to a file, and returns them all.
    pub(crate) async fn await_words(&self, name: &str, count: usize) -> Vec<String> {
        eventually(&format!("{count} words in {name}"), || async {
            let words = self.words(name);
            if words.len() >= count { Ok(words) } else { Err(words) }
        })
        .await
    }

    /// Waits until `job explain` prints `part`.
    pub(crate) async fn until_explained(&self, job: &str, part: &str) {
        eventually(&format!("{part:?} about {job}"), || async {
            let (_, text) = self.command(&format!("job explain {job}")).await;
            if text.contains(part) { Ok(()) } else { Err(text) }
        })
        .await;
    }

    async fn page(&self, path: &str) -> String {
        let request = self.cluster.client().get(format!("{}{path}", self.cluster.address(0)));
        request.send().await.unwrap().text().await.unwrap()
    }

    /// Waits until the list of jobs has, or no longer has, jobs that need attention.
    async fn await_attention(&self, needed: bool) {
        eventually("the list of jobs", || async {
            let page = self.page("/ui/jobs").await;
            if page.contains("Needs attention") == needed { Ok(()) } else { Err(page) }
        })
        .await;
        eventually("the metric", || async {
            let jobs = self.gauge("nomad.attention.items", "job").await;
            if jobs.map(|count| count > 0.0) == Some(needed) { Ok(()) } else { Err(jobs) }
        })
        .await;
    }

    /// The gauge of this name that has a label with this value.
    pub(crate) async fn gauge(&self, name: &str, label: &str) -> Option<f64> {
        let metrics = self.get("/v1/metrics").await;
        let mut named = metrics["Gauges"].as_array()?.iter().filter(|gauge| gauge["Name"] == name);
        let has_label =
            |gauge: &&Value| gauge["Labels"].as_object().unwrap().values().any(|value| value == label);
        named.find(has_label)?["Value"].as_f64()
    }
}
