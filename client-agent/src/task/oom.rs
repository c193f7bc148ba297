//! An OOM kill that has not ended its task: its event, and that a later exit is not blamed on it.

use std::time::Duration;

use model::{EventKind, TaskEvent, TaskState};
use tokio::time::Instant;

use super::event;

/// The exit code after SIGKILL.
const KILLED: i64 = 137;
/// How long a killed process with much memory may take to end.
const DYING_MAX: Duration = Duration::from_secs(30);

/// A look that has found a task alive after its OOM kills.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Survival {
    /// When the last of its kills was found.
    pub(crate) since: Instant,
    pub(crate) kills_of_machine: Option<u64>,
}

/// True if a task that has lived on after an OOM kill may have been ended by another. Its cgroup is gone by now, so only
/// the machine's count can rule that out. `kill_timeout` and `docker kill` give the same exit code.
pub(super) fn may_have_struck_again(
    exit_code: i64,
    survival: Option<Survival>,
    kills_now: Option<u64>,
) -> bool {
    let is_ruled_out = |seen: Survival| {
        kills_now.is_some() && seen.kills_of_machine == kills_now && seen.since.elapsed() > DYING_MAX
    };
    exit_code == KILLED && !survival.is_some_and(is_ruled_out)
}

/// All OOM kills since the boot.
#[expect(clippy::disallowed_methods, reason = "the path is in /proc")]
pub(crate) fn kills_of_machine() -> Option<u64> {
    let counts = std::fs::read_to_string("/proc/vmstat").ok()?;
    counts.lines().find_map(|line| line.strip_prefix("oom_kill ")?.parse().ok())
}

/// `kills` counts from the task's last start.
pub(crate) fn killed(now_ns: i64, kills: u64) -> TaskEvent {
    let what = if kills == 1 { "a process".to_owned() } else { format!("{kills} processes") };
    let text = format!("OOM kill: the kernel has killed {what} of the task for lack of memory");
    let mut event = event::told(EventKind::Driver, now_ns, &text);
    event.details.insert(TaskEvent::OOM_KILLS.to_owned(), kills.to_string());
    event
}

/// The kills since the task's last start that its events name.
pub(super) fn told(state: &TaskState) -> u64 {
    let mut of_run = state.events.iter().rev().take_while(|event| event.kind != EventKind::Started);
    of_run.find_map(|event| event.details.get(TaskEvent::OOM_KILLS)?.parse().ok()).unwrap_or(0)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn sigkill_is_blamed_on_memory_unless_the_machine_has_had_no_further_kill() {
        let seen = Some(Survival { since: Instant::now(), kills_of_machine: Some(4) });
        assert!(may_have_struck_again(KILLED, seen, Some(4)));
        tokio::time::advance(DYING_MAX * 2).await;
        assert!(!may_have_struck_again(KILLED, seen, Some(4)));
        assert!(may_have_struck_again(KILLED, seen, Some(5)) && may_have_struck_again(KILLED, None, Some(4)));
        assert!(!may_have_struck_again(255, None, Some(5)));
    }
}
