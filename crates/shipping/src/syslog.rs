//! Syslog as in RFC 5424, with the length before each message, so that no text can begin another.

use std::io::ErrorKind;

use tokio::io::AsyncWriteExt;

use crate::batch::{Mark, Part};
use crate::sender::{Failure, Reply, Sender};
use crate::stream::Kind;

/// rsyslog takes 8,096 bytes by default. This leaves room for the time and a mark.
const MESSAGE_BYTES: usize = 7_900;
/// The number is the one that RFC 5612 sets aside for examples.
const LABELS_ID: &str = "drover@32473";

pub(crate) fn encode(batch: &[Part], meta_keys: &[String]) -> Vec<u8> {
    let mut all = String::new();
    for part in batch.iter().filter(|part| !part.lines.is_empty()) {
        let (task, kind) = (&part.stream.task, part.stream.kind);
        let labels: String = part.labels(meta_keys).iter().map(|(name, value)| label(name, value)).collect();
        let (stream, [node, job, name]) =
            (kind.name(), [(&task.node, 255), (&task.job, 48), (&task.name, 128)].map(field));
        let head =
            format!("{node} {job} {name} {stream} [{LABELS_ID}{labels}{}", label("log.iostream", stream));
        // The facility is "user", and the severities are "error" and "info", as Docker has them.
        let priority = if kind == Kind::Stderr { 11 } else { 14 };
        for line in &part.lines {
            let (time, mut rest) =
                (jiff::Timestamp::from_nanosecond(line.time_ns.into()).unwrap_or_default(), &*line.text);
            loop {
                let most = MESSAGE_BYTES.saturating_sub(head.len()).max(1 << 10).min(rest.len());
                let text;
                (text, rest) = rest.split_at((0..=most).rfind(|at| rest.is_char_boundary(*at)).unwrap_or(0));
                let mark = if rest.is_empty() { line.mark } else { Some(Mark::Partial) };
                let mark = mark.map(Mark::label).map(|(name, value)| label(name, &value)).unwrap_or_default();
                let message = format!("<{priority}>1 {time:.6} {head}{mark}] {text}");
                all.extend([&message.len().to_string(), " ", &message]);
                if rest.is_empty() {
                    break;
                }
            }
        }
    }
    all.into()
}

/// Syslog has no acknowledgement. But a receiver closes a connection only when it has read to its end, so each batch has one.
pub(crate) async fn send(sender: &Sender, body: &[u8]) -> Result<Reply, Failure> {
    let (mut reader, mut writer) = tokio::io::split(sender.connect([514, 6_514], b"").await?);
    writer.write_all(body).await?;
    writer.shutdown().await?;
    match tokio::io::copy(&mut reader, &mut tokio::io::sink()).await {
        Ok(1..) => {
            Err("it has answered, which a syslog receiver does not do; check the address and TLS".into())
        }
        Err(error) if error.kind() != ErrorKind::UnexpectedEof => Err(error.into()),
        _ => Ok(Reply::Taken),
    }
}

fn field((text, most): (&String, usize)) -> String {
    text.chars().take(most).map(|one| if one.is_ascii_graphic() { one } else { '_' }).collect()
}

fn label(name: &str, value: &str) -> String {
    format!(" {name}=\"{}\"", value.replace('\\', "\\\\").replace('"', "\\\"").replace(']', "\\]"))
}
