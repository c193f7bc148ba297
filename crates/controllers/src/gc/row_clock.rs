//! Measures a row's age: the longer of the time since its timestamp and since this leader saw its modify index.
//! The second covers timestamps that a wrong clock put into the future. A jump of this leader's clock ages no row.

/// Indexes that are remembered; beyond that the older half is thinned out.
const MARKS_MAX: usize = 2_048;

/// The current time and a history of observed indexes.
#[derive(Debug, Clone, Default)]
pub struct Ages {
    pub(super) wall_ns: i64,
    /// The wall time at monotonic time 0, as it was when this leader began.
    origin_ns: Option<i64>,
    /// Index and monotonic ns, oldest first.
    marks: Vec<(u64, i64)>,
}

impl Ages {
    /// Knows only the wall clock, ns since 1970.
    pub fn at(wall_ns: i64) -> Self {
        Ages { wall_ns, ..Ages::default() }
    }

    /// Notes the state's index and both clocks.
    pub fn advance(&mut self, index: u64, wall_ns: i64, monotonic_ns: i64) {
        if self.marks.len() >= MARKS_MAX {
            let (older, newer) = self.marks.split_at(MARKS_MAX / 2);
            self.marks = older.iter().step_by(2).chain(newer).copied().collect();
        }
        let origin_ns = *self.origin_ns.get_or_insert(wall_ns.saturating_sub(monotonic_ns));
        self.wall_ns = wall_ns.min(origin_ns.saturating_add(monotonic_ns));
        self.marks.push((index, monotonic_ns));
    }

    /// True when a row that was last changed at that time and index is `age_ns` old.
    pub fn reached(&self, time_ns: i64, index: u64, age_ns: i64) -> bool {
        let since = &self.marks[self.marks.partition_point(|(seen, _)| *seen < index)..];
        let known_ns = since.first().zip(since.last()).map_or(0, |((_, first), (_, now))| now - first);
        known_ns >= age_ns || time_ns.saturating_add(age_ns) <= self.wall_ns
    }
}
