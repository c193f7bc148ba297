//! Finds the last entry that a follower has, with messages that carry none.
//!
//! openraft searches by halving and sends megabytes of entries with each guess, most of which the follower has or has
//! to refuse.

use futures::future::try_join_all;
use wal::Position;

use crate::log_types::{LogId, log_id};

/// How many places are tried at once.
const AT_ONCE: u64 = 16;

/// The leader's log, as far as the search needs it.
pub(super) struct Log<F> {
    /// The index of the last purged entry, or zero.
    pub(super) first: u64,
    /// The index after the last entry.
    pub(super) end: u64,
    pub(super) position: F,
}

/// The last entry that the follower `has`; `None` if it lacks even the first. It takes one round trip if that is `guess`
/// or near the end.
pub(super) async fn last_shared<E, Asked: Future<Output = Result<bool, E>>>(
    log: Log<impl Fn(u64) -> Option<Position>>,
    guess: u64,
    has: impl Fn(LogId) -> Asked,
) -> Result<Option<LogId>, E> {
    let (mut low, mut high, mut found) = (log.first, log.end, None);
    let mut places =
        vec![guess, guess + 1, high.saturating_sub(3), high.saturating_sub(2), high.saturating_sub(1)];
    loop {
        places.retain(|index| (low..high).contains(index));
        places.sort_unstable();
        places.dedup();
        let asked: Vec<LogId> =
            places.iter().filter_map(|index| (log.position)(*index).map(log_id)).collect();
        if asked.is_empty() {
            return Ok(found);
        }
        for (at, is_there) in asked.iter().zip(try_join_all(asked.iter().map(|at| has(*at))).await?) {
            if is_there {
                (found, low) = (Some(*at), at.index + 1);
            } else {
                high = high.min(at.index);
            }
        }
        places = (0..AT_ONCE).map(|step| low + high.saturating_sub(low) * step / AT_ONCE).collect();
    }
}

#[cfg(test)]
mod tests {
    use std::cell::Cell;

    use super::*;

    #[tokio::test]
    async fn the_end_is_found_wherever_it_is_with_few_questions() {
        for (theirs, questions_max) in
            [(3, 21), (10, 70), (500, 5), (501, 70), (7_777, 70), (19_998, 5), (19_999, 5)]
        {
            let log =
                Log { first: 10, end: 20_000, position: |index| Some(Position { term: 1, node: 1, index }) };
            let questions = Cell::new(0);
            let has = |at: LogId| {
                questions.set(questions.get() + 1);
                std::future::ready(Ok::<_, ()>(at.index <= theirs))
            };
            let found = last_shared(log, 500, has).await.unwrap();
            assert_eq!(found.map(|at| at.index), (theirs >= 10).then_some(theirs));
            assert!(questions.get() <= questions_max, "{} questions for {theirs}", questions.get());
        }
    }
}
