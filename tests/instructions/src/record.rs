//! The record of counts. Each line has a subject, its count and a reason, and a subject's last line is in force.

pub(crate) const RISE_MAX_PERCENT: u64 = 5;
/// Two runs of one build differ by less.
const NOISE_PERCENT: u64 = 2;

/// The subject's count, or 0 if it has none. A line without a reason does not count.
pub(crate) fn newest(record: &str, subject: &str) -> u64 {
    let count_in = |line: &str| match line.split_whitespace().collect::<Vec<_>>()[..] {
        [name, count, _reason, ..] if name == subject => count.parse().ok(),
        _ => None,
    };
    record.lines().rev().find_map(count_in).unwrap_or(0)
}

pub(crate) fn has_risen(recorded: u64, count: u64) -> bool {
    count * 100 > recorded * (100 + RISE_MAX_PERCENT)
}

/// Adds a line, unless the count is about the recorded one.
pub(crate) fn add(record: &mut String, subject: &str, count: u64, why: &str) {
    let recorded = newest(record, subject);
    if recorded.abs_diff(count) * 100 > recorded * NOISE_PERCENT {
        record.push_str(&format!("{subject} {count} {why}\n"));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_rise_of_more_than_a_twentieth_needs_a_reason() {
        let mut record = "read 1000 The first count.\nread 2000\n".to_owned();
        assert!(!has_risen(newest(&record, "read"), 1_050));
        assert!(has_risen(newest(&record, "read"), 1_051));
        assert!(has_risen(newest(&record, "unknown"), 1));
        add(&mut record, "read", 1_051, "Jobs have a new field.");
        add(&mut record, "read", 1_060, "Another subject has changed.");
        assert_eq!(newest(&record, "read"), 1_051);
    }
}
