//! Judges whether a follower keeps up with its leader, gains on it, or does neither and why.

use std::collections::VecDeque;
use std::fmt;
use std::time::Duration;

use tokio::time::Instant;

/// A follower is current if it has all that the leader had this long ago.
const CURRENT: Duration = Duration::from_secs(3);
/// One that neither stores nor receives anything for this long is stuck.
pub(crate) const STUCK: Duration = Duration::from_secs(5);
/// Its lag is compared over at least this time, because each large message makes it jump.
const TREND: Duration = Duration::from_secs(10);

/// Another server as the leader sees it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Follower {
    pub id: u64,
    /// The median of the last seconds.
    pub round_trip: Duration,
    pub entries_behind: u64,
    pub following: Following,
    /// Since when it has been current, gaining or neither.
    pub since: Instant,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Following {
    Current,
    Gaining,
    NotGaining(Obstacle),
}

/// Why a follower does not gain on the leader.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Obstacle {
    Silent,
    StoresNothing,
    TooSlow,
}

impl fmt::Display for Obstacle {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Obstacle::Silent => "it does not answer the leader",
            Obstacle::StoresNothing => "it answers but stores nothing, so its disk may be full or stalled",
            Obstacle::TooSlow => "new writes come faster than its link and its disk take them",
        })
    }
}

/// What the leader knows of a follower at one moment.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Sight {
    /// The number of entries in the leader's log, and how many of them the follower has.
    pub(crate) ours: u64,
    pub(crate) theirs: u64,
    pub(crate) answers: bool,
    /// When it was last receiving entries or a snapshot.
    pub(crate) receiving: Option<Instant>,
    /// When it last failed to store what it had received.
    pub(crate) failed_to_store: Option<Instant>,
}

/// The recent past of one follower.
pub(crate) struct Trend {
    /// The lengths of the leader's log within [`CURRENT`], the oldest first.
    lengths: VecDeque<(Instant, u64)>,
    theirs: u64,
    /// When it was last current or stored something.
    moved_at: Instant,
    /// The lag with which the next is compared.
    mark: (Instant, u64),
    is_losing: bool,
}

impl Trend {
    pub(crate) fn new() -> Trend {
        let now = Instant::now();
        Trend {
            lengths: [(now, 0)].into(),
            theirs: 0,
            moved_at: now,
            mark: (now, u64::MAX),
            is_losing: false,
        }
    }

    pub(crate) fn judge(&mut self, sight: Sight) -> Following {
        let (now, lag) = (Instant::now(), sight.ours.saturating_sub(sight.theirs));
        self.lengths.push_back((now, sight.ours));
        while self.lengths.pop_front_if(|(at, _)| now - *at > CURRENT).is_some() {}
        let has_moved = std::mem::replace(&mut self.theirs, sight.theirs) < sight.theirs;
        let is_current = self.lengths.front().is_none_or(|(_, length)| sight.theirs >= *length);
        if is_current {
            (self.mark, self.is_losing) = ((now, u64::MAX), false);
        } else if has_moved && (self.mark.1 == u64::MAX || now - self.mark.0 >= TREND) {
            (self.mark, self.is_losing) = ((now, lag), lag >= self.mark.1);
        }
        if is_current || has_moved {
            self.moved_at = now;
        }
        // A transfer that is begun again after a failure counts only once something of it is stored.
        let receiving = sight.receiving.filter(|_| sight.failed_to_store < Some(self.moved_at));
        let active_at = receiving.map_or(self.moved_at, |at| at.max(self.moved_at));
        match () {
            () if !sight.answers => Following::NotGaining(Obstacle::Silent),
            () if is_current => Following::Current,
            () if now - active_at >= STUCK => Following::NotGaining(Obstacle::StoresNothing),
            () if self.is_losing => Following::NotGaining(Obstacle::TooSlow),
            () => Following::Gaining,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The verdict after half a minute in which the leader appends ten entries a second.
    async fn after(lag: u64, stored_each_second: u64, answers: bool, receives: bool) -> Following {
        let (mut trend, mut verdict) = (Trend::new(), Following::Current);
        for second in 0..30 {
            tokio::time::advance(Duration::from_secs(1)).await;
            let (ours, theirs) = (1_000 + 10 * second, 1_000 - lag + stored_each_second * second);
            let receiving = receives.then(Instant::now);
            verdict = trend.judge(Sight { ours, theirs, answers, receiving, failed_to_store: None });
        }
        verdict
    }

    #[tokio::test(start_paused = true)]
    async fn each_way_of_following_is_told_apart() {
        assert_eq!(after(5, 10, true, false).await, Following::Current);
        assert_eq!(after(900, 20, true, false).await, Following::Gaining);
        assert_eq!(after(900, 0, true, true).await, Following::Gaining, "a snapshot is on its way");
        assert_eq!(after(0, 5, true, true).await, Following::NotGaining(Obstacle::TooSlow));
        assert_eq!(after(0, 0, true, false).await, Following::NotGaining(Obstacle::StoresNothing));
        assert_eq!(after(0, 0, false, false).await, Following::NotGaining(Obstacle::Silent));
    }

    #[tokio::test(start_paused = true)]
    async fn a_snapshot_that_is_sent_again_and_again_is_no_gain() {
        let mut trend = Trend::new();
        let failed_to_store = Some(Instant::now());
        let mut judge = async |theirs| {
            tokio::time::advance(STUCK).await;
            let receiving = Some(Instant::now());
            trend.judge(Sight { ours: 1_000, theirs, answers: true, receiving, failed_to_store })
        };
        assert_eq!(judge(0).await, Following::NotGaining(Obstacle::StoresNothing));
        assert_eq!([judge(500).await, judge(500).await], [Following::Gaining; 2]);
    }
}
