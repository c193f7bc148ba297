//! Replays results recorded from hashicorp/cronexpr.

use model::cron::{Cron, Zone};
use serde_json::Value;

const CASES: &str = include_str!("../../../../tests/vectors/cron.json");
const SECOND_NS: i64 = 1_000_000_000;

fn at(text: &Value) -> i64 {
    text.as_str().unwrap().parse::<jiff::Timestamp>().unwrap().as_second() * SECOND_NS
}

/// Describes how the result differs from the recorded one, if it does.
fn differs(case: &Value) -> Option<String> {
    let cron = match case["spec"].as_str().unwrap().parse::<Cron>() {
        Err(error) if case["error"] == true && case["text"] == error.to_string() => return None,
        Err(error) => return Some(error.to_string()),
        Ok(_) if case["error"] == true => return Some("accepted".into()),
        Ok(cron) => cron,
    };
    let zone = Zone::named(case["tz"].as_str().unwrap_or("")).unwrap();
    let mut now = at(&case["from"]);
    for want in case["next"].as_array().unwrap_or(&Vec::new()) {
        match cron.next(&zone, now) {
            Some(next) if next == at(want) => now = next,
            other => return Some(format!("{other:?} instead of {want}")),
        }
    }
    let more = cron.next(&zone, now).filter(|_| case["none"] == true);
    more.map(|next| format!("{next} after the last"))
}

#[test]
fn results_match_cronexpr() {
    let cases: Vec<Value> = serde_json::from_str(CASES).unwrap();
    let bad: Vec<_> =
        cases.iter().filter_map(|case| differs(case).map(|answer| format!("{case}\n   {answer}"))).collect();
    assert!(bad.is_empty(), "{} of {} differ:\n{}", bad.len(), cases.len(), bad.join("\n"));
}

/// The days on which an expression fires in the first week of 2023, which began on a Sunday.
fn days(weekdays: &str) -> Vec<i64> {
    const SUNDAY: i64 = 19_358;
    let cron: Cron = format!("0 0 * * {weekdays}").parse().unwrap();
    let utc = Zone::named("").unwrap();
    let mut now = SUNDAY * 86_400 * SECOND_NS - 1;
    let mut days = Vec::new();
    while let Some(next) = cron.next(&utc, now).filter(|next| next / SECOND_NS / 86_400 < SUNDAY + 7) {
        days.push(next / SECOND_NS / 86_400 - SUNDAY);
        now = next;
    }
    days
}

#[test]
fn a_week_begins_or_ends_on_sunday() {
    for (weekdays, expected) in [
        ("fri-7", vec![0, 5, 6]),
        ("fri-sun", vec![0, 5, 6]),
        ("5-7/2", vec![0, 5]),
        ("7-1", vec![0, 1]),
        ("7/2", vec![0, 2, 4, 6]),
        ("0-7", vec![0, 1, 2, 3, 4, 5, 6]),
        ("7-7", vec![0]),
        ("sun-sun", vec![0]),
        ("sat-mon", vec![]),
    ] {
        assert_eq!(days(weekdays), expected, "{weekdays}");
    }
}

#[test]
fn errors_are_found_in_cronexprs_order() {
    for (text, mistake) in [
        (", * * * *", "minute field: missing directive"),
        ("* * * foo,1/15 *", "invalid interval 1/15"),
        ("* * 32,*/0 * *", "invalid interval */0"),
        ("*/005 * * * *", "invalid interval */005"),
        ("* * * * * */60", "invalid interval */60"),
        ("* * * 1,13,* *", "syntax error in month field: '13'"),
        ("* * *,32 * *", "syntax error in day-of-month field: '32'"),
    ] {
        assert_eq!(text.parse::<Cron>().unwrap_err().to_string(), mistake, "{text}");
    }
    // Entries after a wildcard are ignored, except in day fields.
    assert_eq!("* * * *,13 *".parse::<Cron>(), "* * * * *".parse());
}

#[test]
fn an_hour_with_a_skipped_start_is_reached_from_the_hour_before() {
    let zone = Zone::named("Pacific/Chatham").unwrap();
    // Clocks went from 02:45 to 03:45.
    for (text, after, expected) in [
        ("50 3 * * *", "2024-09-28T12:00:00Z", "2024-09-29T14:05:00Z"),
        ("50 2,3 * * *", "2024-09-28T12:00:00Z", "2024-09-28T14:05:00Z"),
        ("50 3 * * *", "2024-09-28T14:00:00Z", "2024-09-28T14:05:00Z"),
    ] {
        let next = text.parse::<Cron>().unwrap().next(&zone, at(&after.into()));
        assert_eq!(next, Some(at(&expected.into())), "{text} after {after}");
    }
}

#[test]
fn zones_have_one_spelling() {
    assert!(Zone::named("Europe/Berlin").is_ok());
    let refused = Zone::named("europe/berlin").unwrap_err();
    assert_eq!(refused.to_string(), "unknown time zone europe/berlin");
}
