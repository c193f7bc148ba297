//! Separates the engine's timestamps from what a container has printed. Pure.

use bollard::container::LogOutput;
use bytes::Bytes;
use jiff::Timestamp;

use super::LineEnds;

/// The engine splits a longer line into messages of this size.
const PART_BYTES: usize = 16 << 10;
/// A timestamp up to its time zone. Each `0` stands for a digit.
const CLOCK: &[u8] = b"0000-00-00T00:00:00.000000000";

/// A line, or a part of a long one.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Message {
    pub(super) is_stderr: bool,
    /// Empty if the engine sent none.
    pub(super) stamp: Bytes,
    pub(super) text: Bytes,
}

impl Message {
    pub(super) fn time(&self) -> Option<Timestamp> {
        time(&self.stamp)
    }

    /// True if the text neither fills a part nor ends with a line feed.
    pub(super) fn is_short_and_open(&self) -> bool {
        !self.stamp.is_empty() && self.text.len() < PART_BYTES && !self.text.ends_with(b"\n")
    }
}

/// Appends the messages in one piece of output. With a terminal, the piece reaches to the next line feed.
pub(super) fn split(output: LogOutput, line_ends: LineEnds, messages: &mut Vec<Message>) {
    let (is_stderr, terminal, mut rest) = match output {
        LogOutput::StdOut { message } => (false, false, message),
        LogOutput::StdErr { message } => (true, false, message),
        LogOutput::Console { message } => (false, true, message),
        LogOutput::StdIn { .. } => return,
    };
    let mut previous = Bytes::new();
    while !rest.is_empty() {
        let with_blank = rest.split_to(stamp_length(&rest).map_or(0, |length| length + 1));
        let mut length = if terminal { part_length(&rest, &with_blank) } else { rest.len() };
        let stamp = with_blank.slice(..with_blank.len().saturating_sub(1));
        if terminal && line_ends == LineEnds::MayBeDropped && !rest[length..].starts_with(&with_blank) {
            length = next_line(&rest[..length], &stamp, stamp == previous).unwrap_or(length);
        }
        if terminal && line_ends == LineEnds::KeptInUnevenParts {
            length = next_line(&rest, &stamp, true).unwrap_or(rest.len());
        }
        previous = stamp.clone();
        messages.push(Message { is_stderr, stamp, text: rest.split_to(length) });
    }
}

/// Where the next part begins. It repeats the stamp, though later than usual if the engine has replaced invalid UTF-8.
fn part_length(text: &[u8], stamp: &[u8]) -> usize {
    let Some(later) = text.get(PART_BYTES..).filter(|_| !stamp.is_empty()) else { return text.len() };
    let next = stamp_length(later)
        .map(|_| 0)
        .or_else(|| later.windows(stamp.len()).position(|bytes| bytes == stamp));
    next.map_or(text.len(), |offset| PART_BYTES + offset)
}

/// Where the next line begins in a message that has lost its line feed. Its stamp is no older than the message's. Only
/// a later part of a line can lose the line feed, but a read may begin with one, and then the terminal's carriage
/// return is the only sign of it.
fn next_line(text: &[u8], stamp: &[u8], is_later_part: bool) -> Option<usize> {
    let begun = time(stamp)?;
    let mut places =
        (0..text.len().min(PART_BYTES)).filter(|at| is_later_part || text[..*at].ends_with(b"\r"));
    places.find(|at| {
        let found = stamp_length(&text[*at..]).and_then(|length| time(&text[*at..][..length]));
        found.is_some_and(|found| found >= begun)
    })
}

fn time(stamp: &[u8]) -> Option<Timestamp> {
    std::str::from_utf8(stamp).ok()?.parse().ok()
}

/// The length of the timestamp at the start, if one is there and a blank follows. Some log drivers use the engine's
/// time zone.
fn stamp_length(bytes: &[u8]) -> Option<usize> {
    let fits = |(byte, shape): (&u8, &u8)| if *shape == b'0' { byte.is_ascii_digit() } else { byte == shape };
    let (clock, zone) = bytes.split_at_checked(CLOCK.len())?;
    match zone {
        _ if !clock.iter().zip(CLOCK).all(fits) => None,
        [b'Z', b' ', ..] => Some(CLOCK.len() + 1),
        [b'+' | b'-', _, _, b':', _, _, b' ', ..] => Some(CLOCK.len() + 6),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_engines_stamps_are_taken_out() {
        let own = "2026-01-01T00:00:00.000000000Z ";
        let parts = [
            format!("{own}{}", "a".repeat(PART_BYTES - own.len())),
            "b".repeat(PART_BYTES + 2),
            "c\r\n".into(),
        ];
        for stamp in ["2026-12-24T15:00:00.123456789Z", "2026-12-24T16:30:00.123456789+01:30"] {
            let line: String = parts.iter().flat_map(|part| [stamp, " ", part]).collect();
            let mut messages = Vec::new();
            split(LogOutput::Console { message: line.into() }, LineEnds::Kept, &mut messages);
            assert!(messages.iter().map(|message| &message.text).eq(&parts));
            assert_eq!(messages[2].time().unwrap().to_string(), "2026-12-24T15:00:00.123456789Z");
        }
    }
}
