//! What open pages of the web interface keep in memory.

use server::open_pages::{OVERVIEW_LIFETIME, OpenPages};
use state::State;

#[tokio::test(start_paused = true)]
async fn the_overview_is_kept_only_while_pages_use_it() {
    let pages = OpenPages::default();
    for (tenths, kept) in [(9, true), (9, true), (11, false), (9, true), (11, false)] {
        pages.overview(&State::new());
        tokio::time::sleep(OVERVIEW_LIFETIME / 10 * tenths).await;
        assert_eq!(pages.has_overview(), kept);
    }
}
