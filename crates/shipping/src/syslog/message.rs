//! Syslog's messages as in RFC 5424, with either framing of RFC 6587. No text can begin another message.

use std::borrow::Cow;

use config::LogSink;

use crate::batch::{Mark, PIECE_BYTES_MIN, Part, TIME_STEP_NS};
use crate::stream::{Kind, Stream};

/// rsyslog takes 8,096 bytes by default. This leaves room for the time and a mark.
const MESSAGE_BYTES: usize = 7_900;
/// The number is the one that RFC 5612 sets aside for examples.
const LABELS_ID: &str = "drover@32473";

pub(super) fn encode(request: &[Part], settings: &LogSink) -> Vec<u8> {
    let mut all = String::new();
    let mut pieces = Vec::new();
    for part in request {
        let head = head(&part.stream, &settings.meta_keys);
        let piece_bytes = MESSAGE_BYTES.saturating_sub(head.len()).max(4 * PIECE_BYTES_MIN);
        // The facility is "user", and the severities are "error" and "info", as Docker has them.
        let priority = if part.stream.kind == Kind::Stderr { 11 } else { 14 };
        for line in &part.lines {
            cut(&line.text, piece_bytes, &mut pieces);
            for (following, text) in pieces.drain(..).rev().enumerate().rev() {
                let time_ns = line.end.time_ns.saturating_sub(following as i64 * TIME_STEP_NS);
                let time = jiff::Timestamp::from_nanosecond(time_ns.into()).unwrap_or_default();
                let mark = if following == 0 { line.mark.as_ref() } else { Some(&Mark::Partial) };
                let mark = mark.map(Mark::label).map(|(name, value)| label(name, &value)).unwrap_or_default();
                let message = format!("<{priority}>1 {time:.6} {head}{mark}] {text}");
                if settings.ends_messages_with_newline() {
                    all.extend([&*on_one_line(&message), "\n"]);
                } else {
                    all.extend([&message.len().to_string(), " ", &message]);
                }
            }
        }
    }
    all.into()
}

/// What all messages of a stream have after their time, up to the end of the labels.
fn head(stream: &Stream, meta_keys: &[String]) -> String {
    let task = &stream.task;
    let kind = stream.kind.name();
    let labels: String = task.labels(meta_keys).iter().map(|(name, value)| label(name, value)).collect();
    let sender = [field(&task.node, 255), field(&task.job, 48), field(&task.name, 128)].join(" ");
    format!("{sender} {kind} [{LABELS_ID}{labels}{}", label("log.iostream", kind))
}

fn cut<'a>(mut text: &'a str, piece_bytes: usize, pieces: &mut Vec<&'a str>) {
    while text.len() > piece_bytes {
        let (piece, rest) = text.split_at(text.floor_char_boundary(piece_bytes));
        pieces.push(piece);
        text = rest;
    }
    pieces.push(text);
}

/// Receivers end a message at each of these. A space keeps the message within its size.
fn on_one_line(message: &str) -> Cow<'_, str> {
    const ENDS: [char; 3] = ['\n', '\r', '\0'];
    if ENDS.iter().any(|end| message.contains(*end)) {
        message.replace(ENDS, " ").into()
    } else {
        message.into()
    }
}

fn field(text: &str, most: usize) -> String {
    text.chars().take(most).map(|one| if one.is_ascii_graphic() { one } else { '_' }).collect()
}

fn label(name: &str, value: &str) -> String {
    format!(" {name}=\"{}\"", value.replace('\\', "\\\\").replace('"', "\\\"").replace(']', "\\]"))
}
