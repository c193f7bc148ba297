//! Parses cron expressions.

use std::str::FromStr;

use super::Cron;
use super::field::{DAY, Entry, Field, HOUR, MINUTE, MONTH, SECOND, WEEKDAY, YEAR};

/// Shorthands and their expansions. As in cronexpr, they are replaced anywhere in the text.
const SHORT: [(&str, &str); 6] = [
    ("@yearly", "0 0 0 1 1 * *"),
    ("@annually", "0 0 0 1 1 * *"),
    ("@monthly", "0 0 0 1 * * *"),
    ("@weekly", "0 0 0 * * 0 *"),
    ("@daily", "0 0 0 * * * *"),
    ("@hourly", "0 0 * * * * *"),
];

/// An invalid cron expression, with cronexpr's message.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum CronError {
    /// Fewer than five fields.
    #[error("missing field(s)")]
    MissingFields,
    /// A field of nothing but commas.
    #[error("{0} field: missing directive")]
    MissingDirective(&'static str),
    /// An entry that is invalid for its field.
    #[error("syntax error in {field} field: '{entry}'")]
    Syntax {
        field: &'static str,
        /// The entry as it was written.
        entry: String,
    },
    /// A step larger than its field's range.
    #[error("invalid interval {0}")]
    Interval(String),
}

impl FromStr for Cron {
    type Err = CronError;

    fn from_str(text: &str) -> Result<Self, CronError> {
        let text = SHORT.iter().fold(text.to_owned(), |text, (short, long)| text.replace(short, long));
        let given: Vec<&str> = text.split_ascii_whitespace().collect();
        let fields: [&str; 7] = match given[..] {
            [minute, hour, day, month, weekday] => ["0", minute, hour, day, month, weekday, "*"],
            [minute, hour, day, month, weekday, year] => ["0", minute, hour, day, month, weekday, year],
            [second, minute, hour, day, month, weekday, year, ..] => {
                [second, minute, hour, day, month, weekday, year]
            }
            _ => return Err(CronError::MissingFields),
        };
        let [second, minute, hour, day, month, weekday, year] = fields;
        Ok(Cron {
            seconds: SECOND.values(&entries(&SECOND, second)?),
            minutes: MINUTE.values(&entries(&MINUTE, minute)?),
            hours: HOUR.values(&entries(&HOUR, hour)?),
            days: entries(&DAY, day)?,
            months: MONTH.values(&entries(&MONTH, month)?),
            weekdays: entries(&WEEKDAY, weekday)?,
            years: YEAR.values(&entries(&YEAR, year)?),
        })
    }
}

/// Parses a field. Steps are validated in all entries first. In plain fields, entries after a wildcard are then
/// ignored.
fn entries(field: &Field, text: &str) -> Result<Vec<Entry>, CronError> {
    let given = text.split(',').filter(|entry| !entry.is_empty());
    let read: Vec<_> = given.map(|written| (written, entry(field, &written.to_ascii_lowercase()))).collect();
    if read.is_empty() {
        return Err(CronError::MissingDirective(field.name));
    }
    for (written, entry) in &read {
        if let Some(Entry::Range(_, _, step)) = entry
            && !(1..=field.last).contains(step)
        {
            return Err(CronError::Interval((*written).to_owned()));
        }
    }
    let mut entries = Vec::with_capacity(read.len());
    for (written, entry) in read {
        let syntax = || CronError::Syntax { field: field.name, entry: written.to_owned() };
        entries.push(entry.ok_or_else(syntax)?);
        if field.is_plain() && entries.last() == Some(&Entry::Every) {
            break;
        }
    }
    Ok(entries)
}

fn entry(field: &Field, text: &str) -> Option<Entry> {
    match text {
        "*" | "?" => return Some(Entry::Every),
        "l" if field.is_day() => return Some(Entry::Last),
        "lw" if field.is_day() => return Some(Entry::LastWeekday),
        _ => {}
    }
    if field.is_day()
        && let Some(day) = text.strip_suffix('w')
    {
        return field.value(day).map(Entry::NearestWeekday);
    }
    if field.is_weekday() {
        if let Some(day) = text.strip_suffix('l') {
            return field.weekday(day).map(Entry::LastOf);
        }
        if let Some((day, number)) = text.split_once('#') {
            let number = (1..=5).find(|known: &i16| known.to_string() == number)?;
            return field.weekday(day).map(|day| Entry::Nth(day, number));
        }
    }
    let (range, step) = match text.split_once('/') {
        Some((range, step)) => (range, Some(read_step(step)?)),
        None => (text, None),
    };
    let (first, last) = match range.split_once('-') {
        None if range == "*" => (field.first, field.last),
        None => {
            let first = field.value(range)?;
            (first, if step.is_some() { field.last } else { first })
        }
        Some((first, last)) => (field.value(first)?, field.value(last)?),
    };
    let (first, last) = if field.is_weekday() { week(first, last) } else { (first, last) };
    Some(Entry::Range(first, last, step.unwrap_or(1)))
}

/// Normalises a weekday range. Sunday may start or end the week, whether written as 0 or 7.
fn week(first: i16, last: i16) -> (i16, i16) {
    match (first, last) {
        (7, last) if last < 7 => (0, last),
        (first, 0) if first > 0 => (first, 7),
        in_order => in_order,
    }
}

/// Parses a step, which must be spelled like a valid value of some field.
fn read_step(text: &str) -> Option<i16> {
    let digits = !text.is_empty() && text.bytes().all(|digit| digit.is_ascii_digit());
    let known = |step: &i16| match text.len() {
        1 | 2 => *step <= MINUTE.last,
        4 => (YEAR.first..=YEAR.last).contains(step),
        _ => false,
    };
    digits.then(|| text.parse().ok().filter(known).unwrap_or_default())
}
