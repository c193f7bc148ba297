//! The names of scheduled backups: `drover-TIME-CLUSTER.snap`. A cluster touches only its own, so new servers that start
//! empty after a disaster cannot delete the backups from which they are to be restored.

use sha2::{Digest, Sha256};
use sorting::SliceOrder;

use super::place::Retention;

pub(crate) const PREFIX: &str = "drover-";
const DAY_NS: i64 = 86_400_000_000_000;

/// The names of one cluster's backups.
#[derive(Clone)]
pub struct Names {
    /// What follows the time.
    suffix: String,
}

impl Names {
    pub fn of(cluster_id: &str) -> Names {
        Names { suffix: format!("-{}.snap", hex::encode(&Sha256::digest(cluster_id)[..4])) }
    }

    /// Names sort by time, and have no colon, which some file systems refuse.
    pub fn at(&self, at_ns: i64) -> String {
        let seconds = api::time::rfc3339(at_ns - at_ns % 1_000_000_000).replace(['-', ':', 'Z'], "");
        format!("{PREFIX}{seconds}.{:03}Z{}", at_ns / 1_000_000 % 1_000, self.suffix)
    }

    /// The time of a name that [`Names::at`] could have made.
    pub(crate) fn time_of(&self, name: &str) -> Option<i64> {
        let time = name.strip_prefix(PREFIX)?.strip_suffix(&self.suffix)?;
        api::time::parse_rfc3339(time).filter(|at_ns| *at_ns > 0 && self.at(*at_ns) == name)
    }

    /// The time of the newest backup. One from the future, after the clock was set back, must not delay the next.
    pub(crate) fn newest_until(&self, listed: &[String], now_ns: i64) -> Option<i64> {
        listed.iter().filter_map(|name| self.time_of(name)).filter(|at_ns| *at_ns <= now_ns).max()
    }

    /// The backups to delete. The one of `written_ns` counts among the newest.
    pub(crate) fn surplus<'a>(
        &self,
        listed: &'a [String],
        written_ns: i64,
        retain: Retention,
    ) -> Vec<&'a String> {
        let written = self.at(written_ns);
        let mut others: Vec<_> =
            listed.iter().filter(|name| self.time_of(name).is_some() && **name != written).collect();
        others.order();
        let day_of = |name: &str| self.time_of(name).unwrap_or(0) / DAY_NS;
        let kept_days = written_ns / DAY_NS - i64::from(retain.days)..written_ns / DAY_NS;
        let by_day = others.chunk_by(|one, next| day_of(one) == day_of(next)).filter_map(<[_]>::last);
        let daily = Vec::from_iter(by_day.copied().filter(|last| kept_days.contains(&day_of(last))));
        others.truncate(others.len().saturating_sub(retain.newest.saturating_sub(1)));
        others.retain(|name| !daily.contains(name));
        others
    }
}
