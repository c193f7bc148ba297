//! Submits jobs, acts on them and waits for them.

use serde_json::{Value, json};

use super::{Site, items};
use crate::setups::job_file::JobFile;
use crate::setups::seen::{Alloc, Seen, text};

impl Site {
    pub(crate) async fn run(&self, job: &JobFile) {
        let parsed = self.put("/v1/jobs/parse", json!({ "JobHCL": job.text(), "Canonicalize": true })).await;
        self.put("/v1/jobs", json!({ "Job": parsed })).await;
    }

    /// Submits a job and waits until its deployment has succeeded.
    pub(crate) async fn deploy(&self, job: &JobFile) -> Seen {
        self.run(job).await;
        let version = self.get(&format!("/v1/job/{}", job.id)).await["Version"].as_u64().unwrap();
        self.until(job.id, "the deployment", |job| job.deployment(version) == "successful").await
    }

    pub(crate) async fn see(&self, job: &str) -> Seen {
        let deployments = self.list(&format!("/v1/job/{job}/deployments")).await;
        Seen::new(deployments, self.list(&format!("/v1/job/{job}/allocations")).await)
    }

    /// Waits until something `holds` for a job, and returns the job as it was then.
    pub(crate) async fn until(&self, job: &str, what: &str, holds: impl Fn(&Seen) -> bool) -> Seen {
        let paths = [format!("/v1/job/{job}/deployments"), format!("/v1/job/{job}/allocations")];
        let judge = |[deployments, allocs]: [Value; 2]| {
            let seen = Seen::new(items(deployments), items(allocs));
            if holds(&seen) { Ok(seen) } else { Err(seen) }
        };
        self.cluster.watch(0, what, paths.each_ref().map(String::as_str), judge).await
    }

    /// Has a job evaluated, and returns it once the scheduler has nothing more to do for it now.
    pub(crate) async fn evaluated(&self, job: &str) -> Seen {
        self.put(&format!("/v1/job/{job}/evaluate"), json!({ "JobID": job })).await;
        self.await_evaluations().await;
        self.see(job).await
    }

    /// Waits until every evaluation has ended, is blocked or waits for its time.
    pub(crate) async fn await_evaluations(&self) {
        let due = |eval: &Value| {
            let wait_until = eval["WaitUntil"].as_str().and_then(api::time::parse_rfc3339);
            eval["Status"] == "pending" && wait_until.unwrap_or(0) <= runtime::Clock::system().now_ns()
        };
        let none_due = |[evals]: [Value; 1]| items(evals).into_iter().find(due).map_or(Ok(()), Err);
        self.cluster
            .watch(0, "the end of all evaluations", ["/v1/evaluations?status=pending"], none_due)
            .await;
    }

    pub(crate) async fn stop(&self, job: &str) {
        self.cluster.delete(0, &format!("/v1/job/{job}")).await.unwrap();
    }

    pub(crate) async fn stop_alloc(&self, alloc: &Alloc) {
        self.put(&format!("/v1/allocation/{}/stop", alloc.id), json!({})).await;
    }

    pub(crate) async fn pause(&self, job: &str, paused: bool) {
        self.on_deployment(job, "pause", json!({ "Pause": paused })).await.unwrap();
    }

    /// Fails if the servers refuse.
    pub(crate) async fn promote(&self, job: &str) -> anyhow::Result<Value> {
        self.on_deployment(job, "promote", json!({ "All": true })).await
    }

    async fn on_deployment(&self, job: &str, action: &str, mut body: Value) -> anyhow::Result<Value> {
        let id = text(&self.get(&format!("/v1/job/{job}/deployment")).await["ID"]);
        body["DeploymentID"] = json!(id);
        self.cluster.put(0, &format!("/v1/deployment/{action}/{id}"), &body).await
    }

    /// The jobs that a periodic or parameterized job has launched.
    pub(crate) async fn children(&self, job: &str) -> Vec<Value> {
        self.list(&format!("/v1/jobs?prefix={job}/")).await
    }
}
