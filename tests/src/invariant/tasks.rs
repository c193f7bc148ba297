//! `TaskSurvival`, checked with a real client agent and real tasks. Each task start appends a line to a file, so a
//! double start shows regardless of what the servers report.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

use eventually::{TIMEOUT, within};
use reqwest::Method;
use serde_json::{Value, json};

use super::{Promise, Verdict};
use crate::job::raw_exec;
use crate::workload::http::{Answer, Http};

/// The pool of the real agents' nodes: nothing else is placed there.
pub const POOL: &str = "real";
const KEPT: &str = "kept";
const COUNT: u64 = 3;
/// The exit code of the short tasks.
const EXIT_CODE: &str = "7";

/// The tasks and the directory of their start records.
pub struct Tasks {
    dir: PathBuf,
    http: Http,
    addresses: Vec<String>,
    brief: usize,
}

impl Tasks {
    /// Starts the long-running tasks, which record their starts under `dir`.
    ///
    /// # Errors
    /// When they do not run in time.
    pub async fn begin(dir: &Path, http: &Http, addresses: &[String]) -> anyhow::Result<Tasks> {
        let dir = dir.join("starts");
        fs::create_dir_all(&dir)?;
        let tasks = Tasks { dir, http: http.clone(), addresses: addresses.to_vec(), brief: 0 };
        let script = format!("echo $$ >> {}/$NOMAD_ALLOC_ID; exec sleep 100000", tasks.dir.display());
        tasks.register(KEPT, "service", COUNT, &script).await?;
        tasks.until(KEPT, |allocs| with_status(allocs, "running") == COUNT as usize).await?;
        Ok(tasks)
    }

    async fn register(&self, id: &str, kind: &str, count: u64, script: &str) -> anyhow::Result<()> {
        let mut body = raw_exec(id, kind, count, "/bin/sh", &["-c", script]);
        body["Job"]["NodePool"] = json!(POOL);
        if kind == "batch" {
            body["Job"]["TaskGroups"][0]["RestartPolicy"] = json!({ "Attempts": 0, "Mode": "fail" });
            body["Job"]["TaskGroups"][0]["ReschedulePolicy"] = json!({ "Attempts": 0, "Unlimited": false });
        }
        let attempt = async || {
            for address in &self.addresses {
                let request =
                    self.http.ask_within(TIMEOUT, Method::PUT, format!("{address}/v1/jobs"), Some(&body));
                if request.await.is_ok_and(|answer| answer.ok()) {
                    return true;
                }
            }
            false
        };
        Ok(within(TIMEOUT, &format!("the registration of {id}"), attempt).await?)
    }

    async fn allocs(&self, id: &str) -> Vec<Value> {
        for address in &self.addresses {
            let url = format!("{address}/v1/job/{id}/allocations");
            let answer = self.http.ask_within(TIMEOUT, Method::GET, url, None).await;
            if let Ok(Answer { status: 200, body: Value::Array(allocs), .. }) = answer {
                return allocs;
            }
        }
        Vec::new()
    }

    async fn until(&self, id: &str, holds: impl Fn(&[Value]) -> bool) -> anyhow::Result<Vec<Value>> {
        let attempt = async || {
            let allocs = self.allocs(id).await;
            if holds(&allocs) { Ok(allocs) } else { Err(allocs) }
        };
        Ok(within(TIMEOUT, &format!("the expected state of {id}"), attempt).await?)
    }

    /// Starts a task that fails when [`Tasks::release`] is called, which happens while its agent is down.
    ///
    /// # Errors
    /// When it does not run in time.
    pub async fn hold(&mut self) -> anyhow::Result<()> {
        self.brief += 1;
        fs::write(self.gate(), "")?;
        let (dir, gate) = (self.dir.display(), self.gate());
        let wait = format!("while [ -e {} ]; do sleep 0.05; done", gate.display());
        let script = format!("echo $$ >> {dir}/$NOMAD_ALLOC_ID; {wait}; exit {EXIT_CODE}");
        self.register(&self.id(), "batch", 1, &script).await?;
        self.until(&self.id(), |allocs| with_status(allocs, "running") == 1).await?;
        Ok(())
    }

    /// Lets the task of [`Tasks::hold`] exit.
    ///
    /// # Errors
    /// Fails on I/O errors.
    pub fn release(&self) -> anyhow::Result<()> {
        Ok(fs::remove_file(self.gate())?)
    }

    fn id(&self) -> String {
        format!("held-{}", self.brief)
    }

    fn gate(&self) -> PathBuf {
        // Outside the directory of start records.
        self.dir.with_file_name(format!("gate-{}", self.brief))
    }

    /// Checks that the exit code of a task that exited without its agent was reported.
    pub async fn check_exit_code(&self, verdict: &Verdict) {
        let failed = self.until(&self.id(), |allocs| with_status(allocs, "failed") >= 1).await;
        let holds = failed.as_ref().is_ok_and(|allocs| {
            let events = allocs.iter().filter_map(|alloc| alloc["TaskStates"]["main"]["Events"].as_array());
            events.flatten().any(|event| event["Details"]["exit_code"] == EXIT_CODE)
        });
        verdict.expect(Promise::TaskSurvival, holds, || format!("an exit code was lost: {failed:?}"));
    }

    /// The long-running tasks' allocations that the servers want to run.
    ///
    /// # Errors
    /// When not all of them run in time.
    pub async fn kept(&self) -> anyhow::Result<Vec<Value>> {
        let runs = |alloc: &&Value| alloc["ClientStatus"] == "running" && alloc["DesiredStatus"] == "run";
        let allocs = self.until(KEPT, |allocs| allocs.iter().filter(runs).count() == COUNT as usize).await?;
        Ok(allocs.iter().filter(runs).map(|alloc| alloc["ID"].clone()).collect())
    }

    /// Checks that no task started twice and that the first process still runs.
    pub async fn check(&self, verdict: &Verdict) {
        let starts = match starts(&self.dir) {
            Ok(starts) => starts,
            Err(error) => {
                return verdict.broken(Promise::TaskSurvival, format!("{}: {error}", self.dir.display()));
            }
        };
        for (alloc, pids) in &starts {
            verdict.expect(Promise::TaskSurvival, pids.len() == 1, || {
                format!("the task of {alloc} was started as {pids:?}")
            });
        }
        for alloc in self.allocs(KEPT).await {
            if alloc["ClientStatus"] != "running" || alloc["DesiredStatus"] != "run" {
                continue;
            }
            let id = alloc["ID"].as_str().unwrap_or_default();
            let pids = starts.get(id).cloned().unwrap_or_default();
            let alive = |pid: &String| {
                fs::read_to_string(format!("/proc/{pid}/cmdline")).is_ok_and(|line| line.contains("sleep"))
            };
            verdict.expect(Promise::TaskSurvival, pids.iter().any(alive), || {
                format!("the task of {id} is said to run; its processes were {pids:?}")
            });
        }
    }
}

fn with_status(allocs: &[Value], status: &str) -> usize {
    allocs.iter().filter(|alloc| alloc["ClientStatus"] == status).count()
}

/// The process IDs of all starts, by allocation.
fn starts(dir: &Path) -> std::io::Result<BTreeMap<String, Vec<String>>> {
    let mut starts = BTreeMap::new();
    for entry in fs::read_dir(dir)? {
        let path = entry?.path();
        let name = path.file_name().map(|name| name.to_string_lossy().into_owned()).unwrap_or_default();
        starts.insert(name, fs::read_to_string(path)?.lines().map(str::to_owned).collect());
    }
    Ok(starts)
}
