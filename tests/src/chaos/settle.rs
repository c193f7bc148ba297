//! Waits until a healed cluster has settled. It gives up only when the work that is left has stopped shrinking.

use std::time::{Duration, Instant};

use eventually::TIMEOUT;
use reqwest::Method;

use super::site::{FaultContext, Site};
use crate::invariant::{settled, snapshot};
use crate::workload::Record;

/// How long the work may stand still while evaluations are under way. One that fails three times is delayed by a
/// minute, which may happen twice.
const UNDER_WAY_LIMIT: Duration = Duration::from_secs(300);
const PAUSE: Duration = Duration::from_millis(500);

/// What is left to do. The scheduler's work counts first, because it makes further work for the nodes.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Left {
    evals: usize,
    /// The reasons why the cluster has not settled.
    reasons: usize,
}

const UNKNOWN: Left = Left { evals: usize::MAX, reasons: usize::MAX };

/// Waits for the cluster to settle, and then checks `Convergence` on the server at `address`.
///
/// # Errors
/// If that server gives no snapshot in the end.
pub(super) async fn settle<S: Site>(
    site: &S,
    context: &FaultContext,
    address: &str,
    record: &Record,
) -> anyhow::Result<()> {
    let mut least = UNKNOWN;
    let mut last_progress = Instant::now();
    loop {
        let mut left =
            Left { evals: waiting_evals(context, address).await.unwrap_or(UNKNOWN.evals), ..UNKNOWN };
        let mut limit = UNDER_WAY_LIMIT;
        // A snapshot costs the server more than many evaluations, so it would hold up the work that this waits for.
        if left.evals == 0
            && let Ok(saved) = snapshot::save(address).await
        {
            let copies = site.copies().await;
            left.reasons = settled::unsettled(&saved.state, &copies, &record.services).len();
            if left.reasons == 0 {
                settled::judge(&context.verdict, &saved.state, &copies, &record.services);
                return Ok(());
            }
            if !settled::under_way(&saved.state) {
                limit = TIMEOUT;
            }
        }
        if left < least {
            least = left;
            last_progress = Instant::now();
        } else if last_progress.elapsed() >= limit {
            let saved = snapshot::save(address).await?;
            settled::judge(&context.verdict, &saved.state, &site.copies().await, &record.services);
            return Ok(());
        }
        tokio::time::sleep(PAUSE).await;
    }
}

/// How many evaluations wait for the scheduler and not for a time. `None` if the server does not say.
async fn waiting_evals(context: &FaultContext, address: &str) -> Option<usize> {
    let url = format!("{address}/v1/evaluations?status=pending&stale");
    let answer = context.http.ask_within(TIMEOUT, Method::GET, url, None).await.ok()?;
    let is_due = |until: Option<&str>| until.is_none_or(|time| time.starts_with("0001-"));
    Some(answer.body.as_array()?.iter().filter(|eval| is_due(eval["WaitUntil"].as_str())).count())
}
