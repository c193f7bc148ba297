//! Timers and counters for events that cannot be derived from the state.

use std::sync::LazyLock;
use std::time::Duration;

use model::Evaluation;
use model::job::JobType;
use runtime::metrics::{Events, Metrics, Summary, Timer, Timing};
use state::Command;

pub(crate) static LEADERSHIP_WON: Events = Events::new("nomad.raft.state.leader");
pub(crate) static LEADERSHIP_LOST: Events = Events::new("nomad.raft.state.follower");
pub static SESSIONS: Events = Events::new("nomad.nomad.rpc.accept_conn");
pub(crate) static BEGIN_TENURE: Timer = Timer::new(&["nomad.nomad.leader.barrier"]);
pub(crate) static REBUILD: Timer = Timer::new(&["nomad.nomad.leader.establish_leadership"]);
pub(crate) static NODE_DOWN: Timer = Timer::new(&["nomad.nomad.heartbeat.invalidate"]);
pub(crate) static CHECK_PLAN: Timer = Timer::new(&["nomad.nomad.plan.evaluate"]);
pub static REGISTER_NODE: Timer = Timer::new(&["nomad.nomad.client.register"]);
pub static UPDATE_ALLOCS: Timer = Timer::new(&["nomad.nomad.client.update_alloc"]);
pub static SEND_ALLOCS: Timer = Timer::new(&["nomad.nomad.alloc.get_allocs"]);
pub static DESIRED_SET: Timer = Timer::new(&["nomad.nomad.client.get_client_allocs"]);

/// Records how long an evaluation waited for a worker, and measures the worker's time.
pub(crate) fn delivered(eval: &Evaluation, now_ns: i64) -> Timing<'static> {
    static WAIT: Timer = Timer::new(&["nomad.nomad.broker.wait_time"]);
    static PROCESS: Timer = Timer::new(&["nomad.nomad.broker.process_time"]);
    let waited_ns = now_ns.saturating_sub(eval.modify_time_ns.max(eval.wait_until_ns));
    WAIT.observe(Duration::from_nanos(waited_ns.max(0).unsigned_abs()));
    PROCESS.start()
}

/// Records one run of the scheduler.
pub(crate) fn scheduled(kind: &JobType, took: Duration) {
    static ALL: LazyLock<Summary> =
        LazyLock::new(|| Metrics::global().summary("nomad.worker.invoke_scheduler", &[]));
    static SERVICE: Timer = Timer::new(&["nomad.nomad.worker.invoke_scheduler.service"]);
    static BATCH: Timer = Timer::new(&["nomad.nomad.worker.invoke_scheduler.batch"]);
    static SYSTEM: Timer = Timer::new(&["nomad.nomad.worker.invoke_scheduler.system"]);
    static SYSBATCH: Timer = Timer::new(&["nomad.nomad.worker.invoke_scheduler.sysbatch"]);
    ALL.observe_duration(took);
    match kind {
        JobType::Service => SERVICE.observe(took),
        JobType::Batch => BATCH.observe(took),
        JobType::System => SYSTEM.observe(took),
        JobType::Sysbatch => SYSBATCH.observe(took),
        JobType::Other(_) => {}
    }
}

/// Measures the commit of a worker's decision.
pub fn submitted(command: &Command) -> Timing<'static> {
    static PLAN: Timer =
        Timer::new(&["nomad.nomad.plan.submit", "nomad.nomad.plan.apply", "nomad.nomad.worker.submit_plan"]);
    static EVAL: Timer = Timer::new(&["nomad.nomad.eval.update", "nomad.nomad.worker.update_eval"]);
    if matches!(command, Command::ApplyPlan { .. }) { PLAN.start() } else { EVAL.start() }
}
