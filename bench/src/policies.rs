//! The cost of Sentinel policies: a server's processor time per registration, with twenty policies and with none.
//!
//! The policies are as long as those that users publish, and every job passes them. Both servers have ACLs on.

use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::Context;
use futures::future::try_join_all;
use serde_json::json;
use tests::cluster::Cluster;
use tests::job::unplaceable;

use crate::acl::thread_times_ns;
use crate::report::Figure;
use crate::statistics::median;
use crate::wire::Wire;

const CONNECTIONS: usize = 32;
const POLICY_COUNT: usize = 20;
/// Placeholder for the job ID in the request body.
const ID: &str = "id-of-the-job";
/// The servers get these in turn, under different names.
const POLICIES: [&str; 5] = [
    r#"main = rule { job.priority <= 80 and length(job.datacenters) > 0 }"#,
    r#"known = rule {
         all job.task_groups as group { all group.tasks as task { task.driver in ["docker", "raw_exec"] } }
       }
       main = rule { known }"#,
    r#"folders = ["/opt", "/bin"]
       main = rule {
         all job.task_groups as group {
           all group.tasks as task { any folders as folder { task.config.command matches "^" + folder + "/[a-z]+$" } }
         }
       }"#,
    r#"total = func(name) {
         sum = 0
         for job.task_groups as group {
           for group.tasks as task { sum += group.count * task.resources[name] }
         }
         return sum
       }
       main = rule { total("cpu") < 4000 and total("memory_mb") < 8192 }"#,
    r#"import "strings"
       shells = ["sh", "bash"]
       runs_no_shell = func(task) {
         if task.config.command is not defined { return true }
         parts = strings.split(strings.trim_prefix(task.config.command, "/"), "/")
         program = parts[length(parts) - 1]
         if program in shells {
           print("task", task.name, "runs", program)
           return false
         }
         return true
       }
       main = rule { all job.task_groups as group { all group.tasks as task { runs_no_shell(task) } } }"#,
];

#[derive(clap::Args)]
pub(crate) struct Plan {
    /// The drover binary.
    #[arg(long)]
    bin: PathBuf,
    /// A drover binary from before Sentinel policies, to show what their absence costs.
    #[arg(long)]
    earlier: Option<PathBuf>,
    /// Parent of the temporary directory for the servers' data.
    #[arg(long, default_value = ".")]
    dir: PathBuf,
    /// Turns, in each of which every server has one run. Their order rotates.
    #[arg(long, default_value_t = 20)]
    turns: usize,
    /// Registrations in each run.
    #[arg(long, default_value_t = 2_000)]
    requests: usize,
}

struct Server {
    cluster: Cluster,
    token: String,
}

pub(crate) async fn run(plan: &Plan) -> anyhow::Result<Vec<Figure>> {
    anyhow::ensure!(plan.turns > 0 && plan.requests > 0, "every number must be greater than zero");
    let mut servers = vec![start(plan, &plan.bin, 0).await?, start(plan, &plan.bin, POLICY_COUNT).await?];
    if let Some(earlier) = &plan.earlier {
        servers.push(start(plan, earlier, 0).await?);
    }
    let mut turns = Vec::new();
    for turn in 0..=plan.turns {
        let mut cpu_us = [0.0; 3];
        for side in (0..servers.len()).map(|side| (side + turn) % servers.len()) {
            cpu_us[side] = measure(&servers[side], turn, plan.requests).await?;
        }
        turns.push(cpu_us);
    }
    // The first turn parses the policies and compiles their patterns.
    let median = |of: &dyn Fn(&[f64; 3]) -> f64| median(turns[1..].iter().map(of));
    let share = |what: &str, unit, side: usize, base: usize| {
        let what = format!("CPU time of a registration {what}");
        let beside = format!("{:.0} µs against {:.0} µs", median(&|us| us[side]), median(&|us| us[base]));
        Figure::cost(what, median(&|us| 100.0 * us[side] / us[base]), unit).beside(beside)
    };
    let mut figures = vec![share("with twenty policies", "% of that with none", 1, 0)];
    figures
        .extend(plan.earlier.as_ref().map(|_| share("without policies", "% of the earlier program's", 0, 2)));
    Ok(figures)
}

async fn start(plan: &Plan, bin: &Path, policies: usize) -> anyhow::Result<Server> {
    let mut cluster = Cluster::start(bin, &plan.dir, 1, 0).await?;
    cluster.restart_with(0, "acl { enabled = true }").await?;
    let token = cluster.bootstrap_acls().await?;
    for (number, text) in POLICIES.iter().cycle().take(policies).enumerate() {
        let name = format!("p{number}");
        let policy = json!({ "Name": name, "Scope": "submit-job", "EnforcementLevel": "hard-mandatory", "Policy": text });
        cluster.put(0, &format!("/v1/sentinel/policy/{name}"), &policy).await?;
    }
    Ok(Server { cluster, token })
}

/// Registers new jobs, and returns the server's processor time for each in µs.
async fn measure(server: &Server, turn: usize, requests: usize) -> anyhow::Result<f64> {
    let pid = server.cluster.pid(0).context("the server runs")?;
    let before = thread_times_ns(pid)?;
    let spent_ns = || {
        anyhow::Ok(
            thread_times_ns(pid)?
                .iter()
                .map(|(thread, ns)| ns - before.get(thread).unwrap_or(&0.0))
                .sum::<f64>(),
        )
    };
    let template = unplaceable(ID).to_string();
    try_join_all((0..CONNECTIONS).map(async |first| {
        let mut wire = Wire::connect(&server.cluster.address(0)).await?;
        wire.use_token(&server.token);
        for number in (first..requests).step_by(CONNECTIONS) {
            let body = template.replace(ID, &format!("bench-{turn}-{number}"));
            wire.put("/v1/jobs", body.as_bytes()).await?.success()?;
        }
        anyhow::Ok(())
    }))
    .await?;
    // The evaluations belong to the registrations, so the run lasts until the server uses less than a tenth of a core.
    let mut spent = spent_ns()?;
    loop {
        tokio::time::sleep(Duration::from_millis(100)).await;
        let earlier = std::mem::replace(&mut spent, spent_ns()?);
        if spent - earlier < 1e7 {
            return Ok(spent / 1e3 / requests as f64);
        }
    }
}
