//! The cost of access control: a server's processor time per request, with ACLs on and off.
//!
//! Both servers hold the same policies and tokens and get the same requests. Each request brings the next token.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::time::Instant;

use anyhow::Context;
use futures::future::try_join_all;
use serde_json::{Value, json};
use tests::cluster::Cluster;
use tests::job::unplaceable;

use crate::report::Figure;
use crate::statistics::median;
use crate::wire::Wire;

const CONNECTIONS: usize = 32;

#[derive(clap::Args)]
pub(crate) struct Plan {
    /// The drover binary.
    #[arg(long)]
    bin: PathBuf,
    /// Parent of the temporary directory for the servers' data.
    #[arg(long, default_value = ".")]
    dir: PathBuf,
    /// Policies in the state.
    #[arg(long, default_value_t = 10_000)]
    policies: usize,
    /// Tokens in the state, each with two policies.
    #[arg(long, default_value_t = 100_000)]
    tokens: usize,
    /// How many of the tokens send requests; one figure for each number.
    #[arg(long, value_delimiter = ',', default_value = "100,100000")]
    active: Vec<usize>,
    /// Pairs of runs, which alternate in their order.
    #[arg(long, default_value_t = 20)]
    pairs: usize,
    /// Requests in each run.
    #[arg(long, default_value_t = 30_000)]
    requests: usize,
}

pub(crate) async fn run(plan: &Plan) -> anyhow::Result<Vec<Figure>> {
    let counts = [plan.policies, plan.tokens, plan.pairs, plan.requests];
    anyhow::ensure!(
        !counts.contains(&0) && !plan.active.contains(&0),
        "every number must be greater than zero"
    );
    let ((off, _), (on, secrets)) = (server(plan, false).await?, server(plan, true).await?);
    let (servers, mut figures) = ([off, on], Vec::new());
    for active in &plan.active {
        let mut secrets = secrets[..plan.tokens.min(*active)].to_vec();
        let count = secrets.len();
        for server in &servers {
            // A token's first request compiles its policies, and is not measured.
            measure(server, &secrets, count.max(plan.requests)).await?;
        }
        let mut pairs = Vec::new();
        for pair in 0..plan.pairs {
            let mut runs = [Run::default(); 2];
            for side in [pair % 2, 1 - pair % 2] {
                runs[side] = measure(&servers[side], &secrets, plan.requests).await?;
            }
            pairs.push(runs);
            secrets.rotate_left(plan.requests % count);
        }
        let median = |of: &dyn Fn(&[Run; 2]) -> f64| median(pairs.iter().map(of));
        let [off, on] = [0, 1].map(|side| {
            format!("{:.1} µs, {:.0}/s", median(&|runs| runs[side].cpu_us), median(&|runs| runs[side].rate))
        });
        let what = format!("CPU time of a job read with ACLs, {count} tokens in use");
        let share = median(&|[off, on]| 100.0 * on.cpu_us / off.cpu_us);
        figures.push(Figure::cost(what, share, "% of that without").beside(format!("off {off}; on {on}")));
    }
    Ok(figures)
}

#[derive(Clone, Copy, Default)]
struct Run {
    /// The server's processor time for each request.
    cpu_us: f64,
    /// Requests per second.
    rate: f64,
}

/// Fills a server and restarts it with ACLs on or off. Returns the tokens' secrets too.
async fn server(plan: &Plan, acls: bool) -> anyhow::Result<(Cluster, Vec<String>)> {
    let mut cluster = Cluster::start(&plan.bin, &plan.dir, 1, 0).await?;
    cluster.put(0, "/v1/jobs", &unplaceable("read")).await?;
    cluster.restart_with(0, "acl { enabled = true }").await?;
    let root = cluster.bootstrap_acls().await?;
    let fill = async |first: usize| {
        let (mut wire, mut secrets) = (Wire::connect(&cluster.address(0)).await?, Vec::new());
        wire.use_token(&root);
        for number in (first..plan.policies).step_by(CONNECTIONS) {
            let rules = format!(
                r#"namespace "default" {{ policy = "read" }} namespace "t{number}-*" {{ policy = "write" }}"#
            );
            let policy = json!({ "Name": format!("p{number}"), "Rules": rules }).to_string();
            wire.put(&format!("/v1/acl/policy/p{number}"), policy.as_bytes()).await?.success()?;
        }
        for number in (first..plan.tokens).step_by(CONNECTIONS) {
            let policies = [number, number + 1].map(|policy| format!("p{}", policy % plan.policies));
            let token = json!({ "Type": "client", "Policies": policies }).to_string();
            let token: Value =
                serde_json::from_slice(wire.put("/v1/acl/token", token.as_bytes()).await?.body)?;
            secrets.push(token["SecretID"].as_str().context("a token has a secret")?.to_owned());
        }
        anyhow::Ok(secrets)
    };
    let secrets = try_join_all((0..CONNECTIONS).map(&fill)).await?.concat();
    cluster.restart_with(0, &format!("acl {{ enabled = {acls} }}")).await?;
    cluster.leader().await?;
    Ok((cluster, secrets))
}

async fn measure(server: &Cluster, secrets: &[String], requests: usize) -> anyhow::Result<Run> {
    let pid = server.pid(0).context("the server runs")?;
    let (began, before) = (Instant::now(), thread_times_ns(pid)?);
    try_join_all((0..CONNECTIONS).map(async |first| {
        let mut wire = Wire::connect(&server.address(0)).await?;
        for number in (first..requests).step_by(CONNECTIONS) {
            wire.use_token(&secrets[number % secrets.len()]);
            wire.get("/v1/job/read").await?.success()?;
        }
        anyhow::Ok(())
    }))
    .await?;
    let cpu_ns: f64 =
        thread_times_ns(pid)?.iter().map(|(thread, ns)| ns - before.get(thread).unwrap_or(&0.0)).sum();
    Ok(Run { cpu_us: cpu_ns / 1e3 / requests as f64, rate: requests as f64 / began.elapsed().as_secs_f64() })
}

/// The processor time of each thread. The figure for a whole process counts only hundredths of a second.
pub(crate) fn thread_times_ns(pid: u32) -> anyhow::Result<BTreeMap<PathBuf, f64>> {
    let threads = std::fs::read_dir(format!("/proc/{pid}/task"))?
        .flatten()
        .map(|thread| thread.path().join("schedstat"));
    let time = |path: &PathBuf| std::fs::read_to_string(path).ok()?.split(' ').next()?.parse().ok();
    let times: BTreeMap<_, _> = threads.filter_map(|path| time(&path).map(|ns| (path, ns))).collect();
    anyhow::ensure!(!times.is_empty(), "this kernel has no schedstat");
    Ok(times)
}
