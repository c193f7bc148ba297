//! The pace at which nodes get their desired sets, on a paused clock.

use std::time::Duration;

use app::nodes::sessions::pace::{Pace, QUIET};
use tokio::time::Instant;

#[tokio::test(start_paused = true)]
async fn a_burst_passes_at_once_and_lasting_load_at_the_rate() {
    let start = Instant::now();
    let pace = Pace::new(Duration::from_millis(1));
    for sets in 0..30_u64 {
        pace.turn(100, Instant::now()).await;
        assert_eq!(start.elapsed(), Duration::from_millis(400 * sets.saturating_sub(5)));
    }
    let busy = Instant::now();
    pace.turn(100, busy - QUIET).await;
    assert_eq!(busy.elapsed(), Duration::ZERO, "a quiet node does not wait");
}
