//! Gives the allocations that have stopped a rolling restart one more attempt.
//!
//! A script may have fixed the secret just before `job wait`. The servers hear of that only when such an allocation
//! has rendered it, which it does not do during a restart delay.

use std::collections::BTreeMap;

use api::allocations::Allocation;
use api::explain::JobExplanation;
use model::{ClientStatus, TaskRunState};
use sorting::Inserted;

use super::templates::templates_of;
use crate::command::shared::alloc_target::fetch_alloc;
use crate::console::Failure;
use crate::http::ApiClient;

/// The allocations that may not have tried the newest data yet, by id, each as it was when it was first read.
pub(super) struct Suspects(BTreeMap<String, Option<Attempt>>);

/// It changes whenever an attempt to run the tasks ends.
#[derive(Clone, Copy, PartialEq)]
struct Attempt {
    restarts: u64,
    has_failed: bool,
}

impl Attempt {
    fn of(alloc: &Allocation) -> Attempt {
        Attempt {
            restarts: alloc.task_states.iter().flatten().map(|(_, task)| task.restarts).sum(),
            has_failed: alloc.client_status == ClientStatus::Failed,
        }
    }
}

impl Suspects {
    pub(super) fn of(job: &JobExplanation) -> Suspects {
        Suspects(job.restart_stopped_by.iter().map(|id| (id.clone(), None)).inserted())
    }

    /// False once this explanation is newer than the attempt of every suspect.
    pub(super) async fn may_recover(
        &mut self,
        client: &ApiClient,
        job: &JobExplanation,
    ) -> Result<bool, Failure> {
        self.0.retain(|id, _| job.restart_stopped_by.contains(id));
        let were_left = !self.0.is_empty();
        for (id, first) in std::mem::take(&mut self.0) {
            let alloc = fetch_alloc(client, &id).await?;
            let attempt = Attempt::of(&alloc);
            if first.is_none_or(|first| first == attempt) && will_try_again(client, &alloc).await {
                self.0.insert(id, Some(attempt));
            }
        }
        Ok(were_left)
    }
}

async fn will_try_again(client: &ApiClient, alloc: &Allocation) -> bool {
    let mut tasks = alloc.task_states.iter().flatten();
    match alloc.client_status.known() {
        // The servers name a failed allocation only if it gets a replacement.
        Some(ClientStatus::Failed) => true,
        Some(ClientStatus::Running | ClientStatus::Pending) => {
            tasks.any(|(_, task)| task.state == TaskRunState::Pending && task.started_at.is_some())
                || templates_of(&client.patient(false), &alloc.id).await.pending
        }
        _ => false,
    }
}
