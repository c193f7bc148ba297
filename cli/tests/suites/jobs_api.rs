//! Takes jobs through every endpoint of the Jobs API, at a follower. The suite `contract` compares each field with Nomad.

use std::fs;

use serde_json::{Value, json};
use tests::cluster::Cluster;
use tests::job::raw_exec;

use super::{SERVERS, cluster};

const WEB: &str = r#"
job "web" {
  update { min_healthy_time = "50ms" }
  group "g" {
    ephemeral_disk { size = 10 }
    service {
      name     = "web"
      provider = "nomad"
    }
    task "main" {
      driver = "raw_exec"
      config {
        command = "/bin/sleep"
        args    = ["3600"]
      }
      resources {
        cpu    = 20
        memory = 10
      }
      logs {
        max_files     = 2
        max_file_size = 2
      }
      action "greet" { command = "/bin/echo" }
    }
  }
}
"#;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_service_is_planned_run_updated_reverted_scaled_and_stopped() {
    let api = Follower::start().await;
    let job = plan_and_register(&api).await;
    read_the_running_job(&api).await;
    update_and_revert(&api, job).await;
    scale_and_stop(&api).await;
}

async fn plan_and_register(api: &Follower) -> Value {
    let job = api.post("/v1/jobs/parse", json!({ "JobHCL": WEB, "Canonicalize": true })).await;
    let plan = api.post("/v1/job/web/plan", json!({ "Job": job, "Diff": true })).await;
    assert_eq!(plan["Diff"]["Type"], "Added");
    assert_eq!(plan["Annotations"]["DesiredTGUpdates"]["g"]["Place"], 1);
    assert_eq!(api.get("/v1/jobs").await, json!([]), "a plan registers nothing");

    let submission = json!({ "Source": WEB, "Format": "hcl2" });
    let registered = api.post("/v1/jobs", json!({ "Job": job, "Submission": submission })).await;
    api.await_evaluation(&registered["EvalID"]).await;
    job
}

async fn read_the_running_job(api: &Follower) {
    let deployment = api.await_deployment(0).await;
    assert_eq!(api.get("/v1/job/web/deployments").await[0]["ID"], deployment["ID"]);
    assert_eq!(api.get("/v1/jobs").await[0]["ID"], "web");
    assert_eq!(api.get("/v1/job/web").await["Status"], "running");
    assert_eq!(api.get("/v1/job/web/submission?version=0").await["Source"], WEB);
    assert_eq!(api.get("/v1/job/web/summary").await["Summary"]["g"]["Running"], 1);
    assert_eq!(api.get("/v1/job/web/actions").await[0]["Name"], "greet");
    let allocs = api.get("/v1/job/web/allocations").await;
    assert_eq!(allocs[0]["ClientStatus"], "running");
    api.until("/v1/job/web/services", |services| services[0]["AllocID"] == allocs[0]["ID"]).await;
}

async fn update_and_revert(api: &Follower, mut job: Value) {
    job["Meta"] = json!({ "release": "second" });
    api.post("/v1/job/web", json!({ "Job": job })).await;
    api.await_deployment(1).await;

    let first = async || api.get("/v1/job/web/versions").await["Versions"][1].take();
    assert_eq!(first().await["Stable"], true);
    api.post("/v1/job/web/stable", json!({ "JobID": "web", "JobVersion": 0, "Stable": false })).await;
    assert_eq!(first().await["Stable"], false);
    api.post("/v1/job/web/versions/golden/tag", json!({ "Version": 0 })).await;
    assert_eq!(first().await["VersionTag"]["Name"], "golden");
    api.delete("/v1/job/web/versions/golden/tag").await;
    assert_eq!(first().await["VersionTag"], Value::Null);

    api.post("/v1/job/web/revert", json!({ "JobID": "web", "JobVersion": 0 })).await;
    api.await_deployment(2).await;
    assert_eq!(api.get("/v1/job/web").await["Meta"]["release"], Value::Null);
}

async fn scale_and_stop(api: &Follower) {
    api.post("/v1/job/web/scale", json!({ "Target": { "Group": "g" }, "Count": 2 })).await;
    api.until("/v1/job/web/scale", |status| status["TaskGroups"]["g"]["Running"] == 2).await;
    let evaluated = api.post("/v1/job/web/evaluate", json!({ "JobID": "web" })).await;
    api.await_evaluation(&evaluated["EvalID"]).await;

    api.delete("/v1/job/web").await;
    api.until("/v1/job/web/summary", |summary| summary["Summary"]["g"]["Running"] == 0).await;
    api.delete("/v1/job/web?purge=true").await;
    assert_eq!(api.get("/v1/jobs").await, json!([]));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn batch_jobs_are_dispatched_and_launched() {
    let api = Follower::start().await;
    let received = api.cluster.dir().join("received");
    let script = format!("cat local/input >> '{}'", received.display());
    let mut report = raw_exec("report", "batch", 1, "/bin/sh", &["-c", &script]);
    report["Job"]["ParameterizedJob"] = json!({ "Payload": "required" });
    report["Job"]["TaskGroups"][0]["Tasks"][0]["DispatchPayload"] = json!({ "File": "input" });
    api.post("/v1/jobs", report).await;

    // The first payload is "one" in Base64. The second route takes the body as it is.
    for (route, body) in [("dispatch", json!({ "Payload": "b25l" })), ("dispatch/payload", json!(2))] {
        let dispatched = api.post(&format!("/v1/job/report/{route}"), body).await;
        let child = dispatched["DispatchedJobID"].as_str().unwrap();
        api.until(&format!("/v1/job/{child}/allocations"), |all| all[0]["ClientStatus"] == "complete").await;
    }
    assert_eq!(fs::read_to_string(received).unwrap(), "one2");

    let mut leap_day = raw_exec("leap-day", "batch", 1, "/bin/true", &[]);
    leap_day["Job"]["Periodic"] = json!({ "Enabled": true, "SpecType": "cron", "Spec": "0 0 29 2 *" });
    api.post("/v1/jobs", leap_day).await;
    api.post("/v1/job/leap-day/periodic/force", json!({})).await;
    let has_completed = |children: &Value| children[0]["JobSummary"]["Summary"]["g"]["Complete"] == 1;
    api.until("/v1/jobs?prefix=leap-day/periodic-", has_completed).await;
}

/// A cluster whose requests go to a server that does not lead.
struct Follower {
    cluster: Cluster,
    server: usize,
}

impl Follower {
    async fn start() -> Follower {
        let cluster = cluster().await;
        let server = (cluster.leader().await.unwrap() + 1) % SERVERS;
        Follower { cluster, server }
    }

    async fn get(&self, path: &str) -> Value {
        self.cluster.get(self.server, path).await.unwrap_or_else(|error| panic!("GET {path}: {error}"))
    }

    async fn post(&self, path: &str, body: Value) -> Value {
        let response = self.cluster.post(self.server, path, &body).await;
        response.unwrap_or_else(|error| panic!("POST {path}: {error}"))
    }

    async fn delete(&self, path: &str) {
        self.cluster.delete(self.server, path).await.unwrap_or_else(|error| panic!("DELETE {path}: {error}"));
    }

    async fn until(&self, path: &str, holds: impl Fn(&Value) -> bool) -> Value {
        self.cluster.until(self.server, path, holds).await
    }

    async fn await_evaluation(&self, id: &Value) {
        // A newer evaluation of the same job can take the work over, and this one is then canceled.
        let has_ended = |eval: &Value| eval["Status"] == "complete" || eval["Status"] == "canceled";
        let is_listed = |evals: &Value| {
            evals.as_array().into_iter().flatten().any(|eval| eval["ID"] == *id && has_ended(eval))
        };
        self.until("/v1/job/web/evaluations", is_listed).await;
    }

    async fn await_deployment(&self, version: u64) -> Value {
        let has_succeeded =
            |newest: &Value| newest["JobVersion"] == version && newest["Status"] == "successful";
        self.until("/v1/job/web/deployment", has_succeeded).await
    }
}
