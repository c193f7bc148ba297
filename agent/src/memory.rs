//! Enables huge pages once a server has grown large, so that a small server stays small. On a small machine, or
//! with a small budget for answers, any agent saves memory instead.

use std::sync::Arc;
use std::time::Duration;

use client_agent::{NoRoom, StreamBudget};
use server::{Account, Purpose, Team};

/// Interval between checks while the state changes.
const EVERY: Duration = Duration::from_millis(250);
/// Interval between checks without writes, when only reads and sessions take more memory.
const IDLE: Duration = Duration::from_secs(10);
/// Huge pages are requested at this size and after each further step, since the allocator may have mapped a new area.
const STEP: u64 = 64 << 20;
/// Huge pages and the allocator keep freed memory, which a server with fewer bytes than this cannot spare.
const SMALL_MACHINE: u64 = 3 << 30;
/// The default budget of such a machine, in MiB. What huge pages add under a crowd can exceed a smaller one.
const SMALL_BUDGET_MB: u32 = 768;

/// The bytes that the responses under way may hold together.
pub(super) fn budget(limits: &config::Limits) -> usize {
    match limits.http_answer_memory_mb {
        None => server::Limits::default().answer_memory,
        Some(0) => usize::MAX / 2,
        Some(mb) => (mb as usize) << 20,
    }
}

/// The budget of a client agent's ports. In a server's process, they share the server's.
pub(super) fn budget_of_client(
    server: Option<&server::Server>,
    limits: &config::Limits,
) -> Arc<server::AnswerMemory> {
    server.map_or_else(
        || server::AnswerMemory::new(budget(limits)),
        |server| server.app().answer_memory.clone(),
    )
}

/// Gives the streams of each namespace the share of a team.
#[derive(Debug)]
pub(super) struct StreamsOfNode(pub(super) Arc<server::AnswerMemory>);

impl StreamBudget for StreamsOfNode {
    fn reserve(&self, namespace: Option<&str>, bytes: usize) -> Result<Box<dyn Send>, NoRoom> {
        let team = namespace.map_or(Team::Everyone, |name| Team::Namespaces(vec![name.to_owned()]));
        let held = Account::new(&self.0, team).reserve(Purpose::Stream, bytes).map_err(|_| NoRoom)?;
        Ok(Box::new(held))
    }
}

/// Whether the agent has to return freed memory at once to keep its budget.
pub(super) fn is_scarce(limits: &config::Limits) -> bool {
    runtime::machine::own_memory() < SMALL_MACHINE
        || matches!(limits.http_answer_memory_mb, Some(1..SMALL_BUDGET_MB))
}

/// Monitors the memory use of this process until it is dropped.
pub(super) async fn watch(server: Arc<server::App>) {
    let mut next = STEP;
    loop {
        let index = server.state().index();
        tokio::time::sleep(EVERY).await;
        let allowed = memory::resident().and_then(|resident| {
            if resident >= next {
                next = resident + STEP;
                memory::allow_huge_pages()?;
            }
            Ok(())
        });
        if let Err(error) = allowed {
            tracing::debug!(%error, "cannot enable huge pages");
            return;
        }
        // The memory is checked after a timeout too.
        let _ = tokio::time::timeout(IDLE, server.written_after(index)).await;
    }
}
