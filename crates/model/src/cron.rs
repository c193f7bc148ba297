//! Cron expressions, compatible with hashicorp/cronexpr, and time zones.
//!
//! Five fields are minute, hour, day of month, month and day of week. A sixth is the **year**. With seven, the first is
//! the second. If both day fields are restricted, either may match. An hour that a zone skips never fires, and a
//! repeated hour fires twice. Years range from 1970 to 2099.

mod field;
mod text;
mod zone;

use std::collections::BTreeSet;

use jiff::civil::{Date, DateTime, Time, Weekday};

use field::Entry;
pub use text::CronError;
pub use zone::{UnknownZone, Zone};

/// A parsed cron expression.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Cron {
    seconds: BTreeSet<i16>,
    minutes: BTreeSet<i16>,
    hours: BTreeSet<i16>,
    days: Vec<Entry>,
    months: BTreeSet<i16>,
    weekdays: Vec<Entry>,
    years: BTreeSet<i16>,
}

impl Cron {
    /// The time of day, if only one matches.
    pub(crate) fn fixed_time(&self) -> Option<Time> {
        let is_fixed = [&self.hours, &self.minutes, &self.seconds].iter().all(|field| field.len() == 1);
        self.time_at_or_after(Time::midnight()).filter(|_| is_fixed)
    }

    /// The first matching local time at or after `from`; `None` if there is none before 2100.
    fn at_or_after(&self, from: DateTime) -> Option<DateTime> {
        let first = self.time_at_or_after(Time::midnight())?;
        let date = self.day_at_or_after(from.date())?;
        if date > from.date() {
            return Some(date.to_datetime(first));
        }
        if let Some(time) = self.time_at_or_after(from.time()) {
            return Some(date.to_datetime(time));
        }
        let date = self.day_at_or_after(from.date().tomorrow().ok()?)?;
        Some(date.to_datetime(first))
    }

    fn time_at_or_after(&self, from: Time) -> Option<Time> {
        let [hour, minute, second] = [from.hour(), from.minute(), from.second()].map(i16::from);
        for &at in self.hours.range(hour..) {
            let least = if at == hour { minute } else { 0 };
            for &at_minute in self.minutes.range(least..) {
                let least = if (at, at_minute) == (hour, minute) { second } else { 0 };
                if let Some(&at_second) = self.seconds.range(least..).next() {
                    return Time::new(narrow(at), narrow(at_minute), narrow(at_second), 0).ok();
                }
            }
        }
        None
    }

    fn day_at_or_after(&self, from: Date) -> Option<Date> {
        for &year in self.years.range(from.year()..) {
            let month = if year == from.year() { i16::from(from.month()) } else { 1 };
            for &month in self.months.range(month..) {
                let begin = Date::new(year, narrow(month), 1).ok()?;
                let same = (begin.year(), begin.month()) == (from.year(), from.month());
                let least = if same { from.day() } else { 1 };
                let mut days =
                    (least..=begin.days_in_month()).filter_map(|day| begin.with().day(day).build().ok());
                if let Some(found) = days.find(|date| self.matches_day(*date)) {
                    return Some(found);
                }
            }
        }
        None
    }

    /// True if the date matches. A wildcard day field is ignored when the other one is restricted.
    fn matches_day(&self, date: Date) -> bool {
        let open = |entries: &[Entry]| entries.contains(&Entry::Every);
        let of_month = || self.days.iter().any(|entry| names_day_of_month(*entry, date));
        let of_week = || self.weekdays.iter().any(|entry| matches_weekday(*entry, date));
        match (open(&self.days), open(&self.weekdays)) {
            (true, true) => true,
            (true, false) => of_week(),
            (false, true) => of_month(),
            (false, false) => of_month() || of_week(),
        }
    }
}

fn names_day_of_month(entry: Entry, date: Date) -> bool {
    let last = date.days_in_month();
    match entry {
        Entry::Last => date.day() == last,
        Entry::LastWeekday => Some(date) == nearest_weekday(date, last),
        Entry::NearestWeekday(day) => {
            day <= i16::from(last) && Some(date) == nearest_weekday(date, narrow(day))
        }
        of_any_field => of_any_field.names(date.day().into()),
    }
}

fn matches_weekday(entry: Entry, date: Date) -> bool {
    let weekday = i16::from(date.weekday().to_sunday_zero_offset());
    match entry {
        Entry::LastOf(wanted) => weekday == wanted && date.day() + 7 > date.days_in_month(),
        Entry::Nth(wanted, number) => weekday == wanted && i16::from((date.day() - 1) / 7) + 1 == number,
        // Sunday is both 0 and 7.
        of_any_field => of_any_field.names(weekday) || weekday == 0 && of_any_field.names(7),
    }
}

/// The working day nearest to `day`, within the same month.
fn nearest_weekday(date: Date, day: i8) -> Option<Date> {
    let wanted = date.with().day(day).build().ok()?;
    let shift = match wanted.weekday() {
        Weekday::Saturday if day == 1 => 2,
        Weekday::Saturday => -1,
        Weekday::Sunday if day == date.days_in_month() => -2,
        Weekday::Sunday => 1,
        _ => 0,
    };
    date.with().day(day + shift).build().ok()
}

/// Narrows a date or time component. An out-of-range value stays invalid.
fn narrow(part: i16) -> i8 {
    i8::try_from(part).unwrap_or(i8::MAX)
}
