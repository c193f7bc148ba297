//! The import `time`. A time is a map of its fields, and a map with those fields has the methods of a time.

use jiff::fmt::temporal::Pieces;
use jiff::tz::Offset;
use jiff::{SignedDuration, Timestamp};

use crate::builtin::{Native, characters, wrong_type};
use crate::error::{Fault, Result, fail};
use crate::heap::Heap;
use crate::machine::Machine;
use crate::show;
use crate::value::Value;

const SECOND_NS: i64 = 1_000_000_000;

pub(super) const DURATIONS: [(&str, i64); 6] = [
    ("nanosecond", 1),
    ("microsecond", 1_000),
    ("millisecond", 1_000_000),
    ("second", SECOND_NS),
    ("minute", 60 * SECOND_NS),
    ("hour", 3_600 * SECOND_NS),
];

pub(super) static FUNCTIONS: [Native; 1] = [Native::new("load", 1..=1, |machine, given| {
    let (instant, offset) = read(machine.heap, given[0])?;
    write(machine.heap, instant, offset)
})];

/// The first argument of each is the time itself.
static METHODS: [Native; 5] = [
    Native::new("add", 2..=2, add),
    Native::new("after", 2..=2, |machine, given| Ok(Value::Bool(difference_ns(machine.heap, given)? > 0))),
    Native::new("before", 2..=2, |machine, given| Ok(Value::Bool(difference_ns(machine.heap, given)? < 0))),
    Native::new("equal", 2..=2, |machine, given| Ok(Value::Bool(difference_ns(machine.heap, given)? == 0))),
    Native::new("sub", 2..=2, |machine, given| difference_ns(machine.heap, given).map(Value::Int)),
];

const MONTHS: [&str; 12] = [
    "January",
    "February",
    "March",
    "April",
    "May",
    "June",
    "July",
    "August",
    "September",
    "October",
    "November",
    "December",
];
const WEEKDAYS: [&str; 7] = ["Sunday", "Monday", "Tuesday", "Wednesday", "Thursday", "Friday", "Saturday"];

pub(super) fn now(machine: &mut Machine<'_>) -> Result<Value> {
    let instant = Timestamp::from_nanosecond(machine.now_ns.into()).map_err(out_of_range)?;
    write(machine.heap, instant, Offset::UTC)
}

/// The method of that name, if `receiver` is a time.
pub(crate) fn method(heap: &Heap, receiver: Value, name: &[u8]) -> Option<&'static Native> {
    let Value::Map(map) = receiver else { return None };
    heap.field(map, b"unix_nano")?;
    METHODS.iter().find(|method| method.name.as_bytes() == name)
}

fn add(machine: &mut Machine<'_>, given: &[Value]) -> Result<Value> {
    let (instant, offset) = read(machine.heap, given[0])?;
    let duration_ns = match given[1] {
        Value::Int(ns) => ns,
        Value::Float(ns) => ns as i64,
        other => return Err(wrong_type("a number of nanoseconds", other)),
    };
    let later = instant.checked_add(SignedDuration::from_nanos(duration_ns)).map_err(out_of_range)?;
    write(machine.heap, later, offset)
}

/// The first time minus the second. As in Go, it stops at about 292 years.
fn difference_ns(heap: &Heap, given: &[Value]) -> Result<i64> {
    let exact = read(heap, given[0])?.0.as_nanosecond() - read(heap, given[1])?.0.as_nanosecond();
    Ok(exact.clamp(i64::MIN.into(), i64::MAX.into()) as i64)
}

/// Reads a time, seconds since 1970, or a text in RFC 3339.
fn read(heap: &Heap, value: Value) -> Result<(Timestamp, Offset)> {
    let read = match value {
        Value::Int(seconds) => Timestamp::from_second(seconds).ok().map(|instant| (instant, Offset::UTC)),
        Value::Float(seconds) => SignedDuration::try_from_secs_f64(seconds)
            .and_then(Timestamp::from_duration)
            .ok()
            .map(|instant| (instant, Offset::UTC)),
        Value::Text(text) => parse(&characters(heap, text)?),
        Value::Map(map) => match ["unix", "unix_nano", "zone"].map(|name| heap.field(map, name.as_bytes())) {
            [Some(Value::Int(seconds)), Some(Value::Int(ns)), Some(Value::Int(zone))] => {
                join(seconds, ns, zone)
            }
            _ => None,
        },
        _ => None,
    };
    let Some(read) = read else {
        fail!("{} is not a time, a number of seconds or a text in RFC 3339", show::brief(heap, value))
    };
    Ok(read)
}

fn parse(text: &str) -> Option<(Timestamp, Offset)> {
    Some((text.parse().ok()?, Pieces::parse(text).ok()?.to_numeric_offset()?))
}

/// `unix_nano` wraps around after the year 2262, so only its fraction of a second is taken from it.
fn join(seconds: i64, unix_nano: i64, zone: i64) -> Option<(Timestamp, Offset)> {
    let fraction = SignedDuration::from_nanos(unix_nano.wrapping_sub(seconds.wrapping_mul(SECOND_NS)));
    let instant = Timestamp::from_second(seconds).ok()?.checked_add(fraction).ok()?;
    Some((instant, Offset::from_seconds(zone.try_into().ok()?).ok()?))
}

fn write(heap: &mut Heap, instant: Timestamp, offset: Offset) -> Result<Value> {
    gotext::budget::steps(10)?;
    let local = offset.to_datetime(instant);
    let weekday = local.weekday().to_sunday_zero_offset();
    let (sign, minutes) = (if offset.is_negative() { '-' } else { '+' }, offset.seconds().abs() / 60);
    let zone_string = format!("{sign}{:02}:{:02}", minutes / 60, minutes % 60);
    let fields = [
        ("day", Value::Int(local.day().into())),
        ("hour", Value::Int(local.hour().into())),
        ("minute", Value::Int(local.minute().into())),
        ("month", Value::Int(local.month().into())),
        ("month_name", heap.new_text(MONTHS[local.month() as usize - 1].as_bytes())?),
        ("second", Value::Int(local.second().into())),
        ("unix", Value::Int(instant.as_second())),
        ("unix_nano", Value::Int(instant.as_nanosecond() as i64)),
        ("weekday", Value::Int(weekday.into())),
        ("weekday_name", heap.new_text(WEEKDAYS[weekday as usize].as_bytes())?),
        ("year", Value::Int(local.year().into())),
        ("zone", Value::Int(offset.seconds().into())),
        ("zone_string", heap.new_text(zone_string.as_bytes())?),
    ];
    let mut entries = Vec::with_capacity(fields.len());
    for (name, value) in fields {
        entries.push((heap.new_text(name.as_bytes())?, value));
    }
    heap.new_map(entries)
}

fn out_of_range(_: jiff::Error) -> Fault {
    Fault::new("the time is outside of the years -9999 to 9999")
}
