//! Tells of the ends of the agent's certificates before they come: in the metrics under Nomad's names, and in the log.

use std::sync::Arc;
use std::time::Duration;

use runtime::metrics::{Collector, Metrics, Scrape};
use transport::Transport;

const DAY_SECONDS: i64 = 24 * 60 * 60;
/// From this long before an end, the log has a line each day.
const WARNING_SECONDS: i64 = 14 * DAY_SECONDS;

struct Ends(Transport);

/// Runs as long as the agent. A managed certificate gets no line here, because its renewal logs any failure.
pub(super) async fn announce(transport: Transport, is_managed: bool) {
    let ends = Arc::new(Ends(transport));
    Metrics::global().register(&ends);
    loop {
        for (which, seconds) in ends.left().filter(|(_, seconds)| !is_managed && *seconds < WARNING_SECONDS) {
            tracing::warn!(
                key = format!("tls.{which}_file"),
                hours_left = seconds / 3600,
                "a certificate expires soon"
            );
        }
        tokio::time::sleep(Duration::from_secs(DAY_SECONDS.unsigned_abs())).await;
    }
}

impl Ends {
    /// The seconds until each end. They are negative after it.
    fn left(&self) -> impl Iterator<Item = (&'static str, i64)> {
        let now = runtime::Clock::system().now_ns() / 1_000_000_000;
        let ends = self
            .0
            .expiry()
            .into_iter()
            .flat_map(|expiry| [("cert", expiry.certificate), ("ca", expiry.authority)]);
        ends.filter_map(move |(which, end)| Some((which, end? - now)))
    }
}

impl Collector for Ends {
    fn collect(&self, scrape: &mut Scrape) {
        for (which, seconds) in self.left() {
            scrape.gauge(
                &format!("nomad.agent.tls.{which}.expiration_seconds"),
                &scrape.labels([]),
                seconds as f64,
            );
        }
    }
}
