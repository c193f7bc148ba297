//! Registers a job, dispatches it again and again, and follows each run's events. It stays correct through failovers.
//!
//! Usage: `example-client SECONDS`, with a server or a load balancer in `NOMAD_ADDR`. It needs the crates `anyhow`,
//! `jiff`, `reqwest` with the feature `json`, `serde_json` and `tokio`.

use std::time::{Duration, Instant};

use anyhow::{Context, Result, bail, ensure};
use reqwest::{RequestBuilder, Response};
use serde_json::{Value, json};

const PATIENCE: Duration = Duration::from_secs(300);
const PASSING_ERRORS: [&str; 3] = ["no-leader", "not-carried-out", "outcome-unknown"];
const PAUSE: Duration = Duration::from_millis(500);
/// A stream that is alive has a line every 30 seconds.
const SILENCE_MAX: Duration = Duration::from_secs(35);

fn log(text: &str) {
    println!("{:.3} client: {text}", jiff::Timestamp::now());
}

struct Api {
    http: reqwest::Client,
    address: String,
}

impl Api {
    /// A write that fails may have happened all the same, so it must be safe to repeat.
    async fn call(&self, path: &str, body: Option<&Value>) -> Result<Value> {
        let (url, deadline) = (format!("{}/v1{path}", self.address), Instant::now() + PATIENCE);
        loop {
            let request = body.map_or_else(|| self.http.get(&url), |body| self.http.put(&url).json(body));
            if let Some(response) = attempt(request.timeout(Duration::from_secs(10)), deadline).await?
                && let Ok(whole) = response.bytes().await
            {
                return Ok(serde_json::from_slice(&whole)?);
            }
        }
    }

    /// Follows a job's events from an index on. After a break, any server goes on from the last index.
    async fn await_end(&self, job: &str, mut index: Value) -> Result<()> {
        let deadline = Instant::now() + PATIENCE;
        loop {
            let url = format!("{}/v1/event/stream?topic=Job:{job}&index={index}", self.address);
            let Some(mut stream) = attempt(self.http.get(url), deadline).await? else { continue };
            let has_gap = stream.headers().contains_key("x-drover-events-lost");
            if has_gap && self.call(&format!("/job/{job}"), None).await?["Status"] == "dead" {
                return Ok(());
            }
            let mut unread = Vec::new();
            while Instant::now() < deadline
                && let Ok(Some(piece)) = stream.chunk().await
            {
                unread.extend_from_slice(&piece);
                while let Some(end) = unread.iter().position(|byte| *byte == b'\n') {
                    let line: Value = serde_json::from_slice(unread.drain(..=end).as_slice())?;
                    for event in line["Events"].as_array().into_iter().flatten() {
                        index = event["Index"].clone();
                        if event["Payload"]["Job"]["Status"] == "dead" {
                            return Ok(());
                        }
                    }
                }
            }
            tokio::time::sleep(PAUSE).await;
        }
    }
}

/// Returns `None`, after a pause, if another attempt may succeed.
async fn attempt(request: RequestBuilder, deadline: Instant) -> Result<Option<Response>> {
    ensure!(Instant::now() < deadline, "the cluster has not done that within {PATIENCE:?}");
    let (why, pause) = match request.send().await {
        Ok(response) if response.status().is_success() => return Ok(Some(response)),
        Ok(response) => {
            let header = |name| response.headers().get(name).and_then(|value| value.to_str().ok());
            let may_pass = header("x-drover-error-code").is_some_and(|code| PASSING_ERRORS.contains(&code));
            if response.status() != 429 && !may_pass {
                bail!("{}: {}", response.status(), response.text().await?);
            }
            let asked = header("retry-after").and_then(|seconds| seconds.parse().ok());
            (response.status().to_string(), asked.map_or(PAUSE, Duration::from_secs))
        }
        Err(error) => (error.to_string(), PAUSE),
    };
    log(&format!("trying again after: {why}"));
    tokio::time::sleep(pause).await;
    Ok(None)
}

#[tokio::main(flavor = "current_thread")]
async fn main() -> Result<()> {
    let seconds = std::env::args().nth(1).context("the argument is the number of seconds")?.parse()?;
    let end = Instant::now() + Duration::from_secs(seconds);
    let address = std::env::var("NOMAD_ADDR").unwrap_or_else(|_| "http://127.0.0.1:4646".to_owned());
    let api = Api { http: reqwest::Client::builder().read_timeout(SILENCE_MAX).build()?, address };

    let job = format!("report-{}", jiff::Timestamp::now().as_nanosecond());
    let config = json!({ "command": "/bin/sleep", "args": ["0.2"] });
    let task = json!({ "Name": "work", "Driver": "raw_exec", "Config": config, "Resources": { "CPU": 20, "MemoryMB": 32 } });
    let groups = json!([{ "Name": "work", "Tasks": [task] }]);
    // To register the same job twice changes nothing.
    let body = json!({ "Job": { "ID": job, "Type": "batch", "ParameterizedJob": {}, "TaskGroups": groups } });
    api.call("/jobs", Some(&body)).await?;
    for runs in (1..).take_while(|runs| *runs == 1 || Instant::now() < end) {
        // Each attempt has the same token, so the servers launch one run for all of them.
        let run =
            api.call(&format!("/job/{job}/dispatch?idempotency_token={runs}"), Some(&json!({}))).await?;
        let child = run["DispatchedJobID"].as_str().context("the response names no job")?;
        api.await_end(child, run["JobCreateIndex"].clone()).await?;
        log(&format!("run {runs} has ended"));
        let launched = api.call(&format!("/jobs?prefix={job}/"), None).await?.as_array().map_or(0, Vec::len);
        ensure!(launched == runs, "{runs} dispatches have launched {launched} runs");
    }
    Ok(())
}
