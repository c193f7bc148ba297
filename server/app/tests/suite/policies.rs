//! The cache of parsed Sentinel policies.

use std::sync::Arc;

use app::policies::cache::Cache;
use model::sentinel::SentinelPolicy;
use state::State;

#[test]
fn policies_that_do_not_fit_are_used_and_not_kept() {
    let (cache, long) = (Cache::default(), format!("main = true\n#{}", " ".repeat(250_000)));
    let parses = |name: &str, text: &str| {
        let stored = SentinelPolicy { name: name.to_owned(), policy: text.to_owned(), ..Default::default() };
        cache.with(&Arc::new(stored), |parsed| parsed.program.is_ok())
    };
    assert!((0..12).all(|number| parses(&number.to_string(), &long)));
    assert_eq!(cache.count(), 8);
    assert!(!parses("0", "main ="), "a changed policy is parsed again");
    cache.follow(&State::default());
    assert_eq!(cache.bytes(), 0);
}
