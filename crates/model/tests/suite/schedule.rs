//! The windows in which a task may run.

use model::job::ScheduleCron;
use model::job::schedule::{ScheduleError, Windows};

const SECOND_NS: i64 = 1_000_000_000;

fn windows(start: &str, end: &str, timezone: &str) -> Result<Windows, ScheduleError> {
    ScheduleCron { start: start.into(), end: end.into(), timezone: timezone.into() }.windows("Asia/Tokyo")
}

#[test]
fn a_window_lasts_from_a_start_to_the_next_end() {
    let office = ("30 9 * * MON-FRI *", "0 16", "America/New_York");
    let night = ("0 22 * * FRI", "0 6", "UTC");
    // The second of January 2026 is a Friday.
    for ((start, end, zone), time, open) in [
        (office, "2026-01-02T14:29:59Z", false),
        (office, "2026-01-02T14:30:00Z", true),
        (office, "2026-01-02T20:59:59Z", true),
        (office, "2026-01-02T21:00:00Z", false),
        (office, "2026-01-03T15:00:00Z", false),
        (office, "2026-07-02T13:30:00Z", true),
        (night, "2026-01-03T05:59:00Z", true),
        (night, "2026-01-03T23:00:00Z", false),
        (("0 9 * * *", "0 10", ""), "2026-01-02T00:30:00Z", true),
        (("0 0 * * *", "0 0", "UTC"), "2026-01-02T00:00:00Z", true),
        (("0 0 * * * 2020", "0 0", "UTC"), "2026-01-02T12:00:00Z", false),
    ] {
        let now_ns = time.parse::<jiff::Timestamp>().unwrap().as_second() * SECOND_NS;
        assert_eq!(windows(start, end, zone).unwrap().is_open(now_ns), open, "{start} {time}");
    }
}

#[test]
fn errors_name_the_key() {
    for (start, end, zone, part) in [
        ("", "0 16", "", "start \"\" must have"),
        ("0 8 * * *", "0 16 * * *", "", "end \"0 16 * * *\" must have"),
        ("0 8 * * *", "0 25", "", "invalid end"),
        ("0 8 * * *", "0 16", "Mars", "unknown time zone"),
    ] {
        assert!(windows(start, end, zone).unwrap_err().to_string().contains(part), "{part}");
    }
}
