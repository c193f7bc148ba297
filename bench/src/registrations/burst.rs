//! One burst of registrations on new servers.

use std::time::{Duration, Instant, SystemTime, UNIX_EPOCH};

use anyhow::{Context, ensure};
use futures::future::try_join_all;
use serde::Deserialize;
use serde_json::Value;
use tests::cluster::Cluster;

use super::{Plan, nodes};
use crate::cpu_time::{PATIENCE, of_ended_children, of_servers, until_idle};
use crate::program::Program;
use crate::report::Figure;
use crate::statistics::Times;
use crate::wire::Wire;

pub(super) const CPU_TIME: &str = "CPU time for each";

const PLAIN_JOB: &str = include_str!("../../../deploy/example.json");
const CONTAINER_JOB: &str = include_str!("../../../tests/instructions/docker.json");
/// The id that both jobs have in their files.
const ID: &str = r#""example""#;
/// The count of both jobs.
const ALLOCATIONS: usize = 2;
/// A node has room for this many jobs, and for half as many again.
const JOBS_PER_NODE: usize = 60;
const CONNECTIONS: usize = 64;
const ANY_PENDING: &str = "/v1/evaluations?status=pending&per_page=1";

#[derive(Debug, Clone, Copy, PartialEq, Eq, clap::ValueEnum)]
pub(super) enum Case {
    /// One client registers jobs that find no node.
    OneClient,
    /// Many clients do.
    NoNode,
    /// Many clients register jobs that are placed.
    Placed,
    /// The same with a container, a port, a service and a template.
    Container,
}

impl Case {
    fn title(self) -> String {
        match self {
            Case::OneClient => "jobs that find no node, one connection".to_owned(),
            Case::NoNode => format!("jobs that find no node, {CONNECTIONS} connections"),
            Case::Placed => format!("jobs that are placed, {CONNECTIONS} connections"),
            Case::Container => format!("containers with a template, {CONNECTIONS} connections"),
        }
    }

    fn is_placed(self) -> bool {
        matches!(self, Case::Placed | Case::Container)
    }
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Evaluation {
    status: String,
    modify_time: u64,
}

pub(super) async fn run(program: Program<'_>, case: Case, plan: &Plan) -> anyhow::Result<Vec<Figure>> {
    let jobs = plan.jobs.get();
    let mut cluster = program.start(&plan.dir, plan.servers.get()).await?;
    cluster.await_formed().await;
    let leader = cluster.leader().await?;
    if case.is_placed() {
        nodes::register(program, &cluster, leader, jobs.div_ceil(JOBS_PER_NODE)).await?;
    }
    until_idle(&cluster).await?;

    let (address, before) = (cluster.address(leader), of_servers(&cluster));
    let (began, began_at) = (Instant::now(), SystemTime::now().duration_since(UNIX_EPOCH)?);
    let times = register(&address, case, jobs).await?;
    let until_last_response = began.elapsed();
    until_idle(&cluster).await?;
    // A slow disk can make servers look idle before their work is done.
    while Wire::connect(&address).await?.get(ANY_PENDING).await?.body.trim_ascii() != b"[]" {
        ensure!(began.elapsed() < PATIENCE, "evaluations stay pending");
        until_idle(&cluster).await?;
    }
    let mut used = of_servers(&cluster) - before;
    let until_last_evaluation = last_evaluation(&address, case, jobs).await?.saturating_sub(began_at);
    used += cpu_of_stop(&mut cluster).await?;

    let rate = |time: Duration| jobs as f64 / time.as_secs_f64();
    let name = |what: &str| format!("{}: {what}", case.title());
    let mut figures = vec![
        Figure::cost(name(CPU_TIME), used * 1e6 / jobs as f64, "µs"),
        Figure::rate(name("scheduled"), rate(until_last_evaluation.max(until_last_response)), "/s"),
        Figure::rate(name("responses"), rate(until_last_response), "/s"),
    ];
    if case == Case::OneClient {
        figures.push(Figure::cost(name("median response"), times.quantile(0.5).as_secs_f64() * 1e3, "ms"));
    }
    Ok(figures)
}

/// All connections are on one thread, so that the load takes little CPU time from the servers.
async fn register(address: &str, case: Case, jobs: usize) -> anyhow::Result<Times> {
    let file = if case == Case::Container { CONTAINER_JOB } else { PLAIN_JOB };
    let mut job: Value = serde_json::from_str(file)?;
    // Nomad reads a duration there only as a number.
    job["Job"]["TaskGroups"][0]["Update"]["MinHealthyTime"] = 1_000_000_000.into();
    let (job, address) = (job.to_string(), address.to_owned());
    let connections = if case == Case::OneClient { 1 } else { CONNECTIONS };
    let send = move || {
        let client = async |first: usize| {
            let (mut wire, mut times) = (Wire::connect(&address).await?, Vec::new());
            for number in (first..jobs).step_by(connections) {
                let (body, sent) = (job.replace(ID, &format!(r#""job-{number}""#)), Instant::now());
                wire.put("/v1/jobs", body.as_bytes()).await?.success()?;
                times.push(sent.elapsed());
            }
            anyhow::Ok(times)
        };
        let thread = tokio::runtime::Builder::new_current_thread().enable_io().build()?;
        thread.block_on(try_join_all((0..connections).map(client)))
    };
    Ok(Times::new(tokio::task::spawn_blocking(send).await??.concat()))
}

/// When the last evaluation has ended, since 1970. Fails unless the servers have done all the work of the case.
async fn last_evaluation(address: &str, case: Case, jobs: usize) -> anyhow::Result<Duration> {
    let mut wire = Wire::connect(address).await?;
    let evaluations: Vec<Evaluation> = serde_json::from_slice(wire.get("/v1/evaluations").await?.body)?;
    let count = |status: &str| evaluations.iter().filter(|one| one.status == status).count();
    let allocations = wire.get("/v1/allocations?task_states=false").await?;
    let placed = serde_json::from_slice::<Vec<serde::de::IgnoredAny>>(allocations.body)?.len();
    let found = [count("pending"), count("blocked"), placed];
    let expected = if case.is_placed() { [0, 0, jobs * ALLOCATIONS] } else { [0, jobs, 0] };
    ensure!(found == expected, "pending, blocked and placed are {found:?}, and should be {expected:?}");
    let ended = evaluations.iter().filter(|one| one.status == "complete").map(|one| one.modify_time);
    ended.max().map(Duration::from_nanos).context("no evaluation is complete")
}

/// Drover writes its tables seconds after a burst, or when it stops. That work belongs to the burst.
async fn cpu_of_stop(cluster: &mut Cluster) -> anyhow::Result<f64> {
    let before = of_servers(cluster) + of_ended_children()?;
    for server in cluster.running_servers() {
        cluster.stop(server).await?;
    }
    Ok(of_ended_children()? - before)
}
