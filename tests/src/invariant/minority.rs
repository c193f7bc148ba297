//! `MinorityRefusal`: a server cut off from the majority serves no write and no consistent read, and its stale reads
//! report the lost contact.

use std::time::Duration;

use eventually::within;
use reqwest::Method;
use serde_json::json;

use super::{Promise, Verdict};
use crate::workload::http::{Answer, Http};

/// Timeout of the probing write and read. A request that runs into it counts as refused.
const TIMEOUT: Duration = Duration::from_millis(1_500);
/// One of this many stale reads must report lost contact. With their pauses, they take four seconds on an idle machine.
/// They take longer on a busy one, where messages from before the partition are handled late and count as contact.
const STALE_READS: usize = 40;
const PAUSE: Duration = Duration::from_millis(100);

/// Probes a server that has been partitioned for longer than a lease and stays so until this returns. `led` skips the
/// stale read check, for a server that still hears a leader in its own partition.
pub async fn probe(verdict: &Verdict, http: &Http, address: &str, led: bool, mark: u64) {
    let variable = format!("{address}/v1/var/chaos/minority-{mark}");
    let body = json!({ "Items": { "value": "x" } });
    let (write, read, stale) = tokio::join!(
        http.ask_within(TIMEOUT, Method::PUT, variable, Some(&body)),
        http.ask_within(TIMEOUT, Method::GET, format!("{address}/v1/jobs?per_page=1"), None),
        stale(http, address),
    );
    verdict.expect(Promise::MinorityRefusal, !write.is_ok_and(|answer| answer.ok()), || {
        format!("{address} took a write in a minority")
    });
    verdict.expect(Promise::MinorityRefusal, !read.is_ok_and(|answer| answer.ok()), || {
        format!("{address} answered a consistent read in a minority")
    });
    // A timeout is not a violation.
    if let (Some(stale), false) = (stale, led) {
        verdict.expect(Promise::MinorityRefusal, reports_lost_contact(&stale), || {
            format!(
                "{address}: a stale read in a minority says status {}, known leader {:?}, last contact {:?} ms",
                stale.status, stale.known_leader, stale.last_contact
            )
        });
    }
}

fn reports_lost_contact(stale: &Answer) -> bool {
    stale.ok() && (stale.known_leader == Some(false) || stale.last_contact.is_some_and(|ms| ms > 1_000))
}

/// Returns the first stale read that reports lost contact, or else the last response. `None` if there is no response.
async fn stale(http: &Http, address: &str) -> Option<Answer> {
    let url = format!("{address}/v1/jobs?per_page=1&stale");
    let mut last = None;
    for _ in 0..STALE_READS {
        let read = || http.ask_within(eventually::TIMEOUT, Method::GET, url.clone(), None);
        let Ok(answer) = within(eventually::TIMEOUT, &url, read).await else { break };
        if reports_lost_contact(&answer) {
            return Some(answer);
        }
        last = Some(answer);
        tokio::time::sleep(PAUSE).await;
    }
    last
}
