//! Reads the next lines of a stream from its files.

use std::fs::File;
use std::io;
use std::os::unix::fs::FileExt;

use serde::{Deserialize, Serialize};

use crate::batch::{LINE_BYTES, Line, Mark};
use crate::stream::{Kind, Seen, Stream};

/// The bytes of one turn of a stream. A longer line is sent in pieces.
const TURN: usize = 64 << 10;
/// So many bytes at a file's start tell it from another with its name.
const HEAD: u64 = 64;

/// How far a sink has come in a stream.
#[derive(Clone, Copy, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Position {
    file: u64,
    offset: u64,
    head: u64,
    /// Of the last line. Each has a later one, because some sinks order by it and drop repetitions.
    time_ns: i64,
    /// The version of the stream at which there was no more to read.
    #[serde(skip)]
    pub(crate) idle_at: Option<u64>,
}

impl Position {
    /// The bytes that are yet to be read.
    pub(crate) fn left(&self, seen: &Seen) -> u64 {
        let events =
            seen.events.iter().filter(|(time, _)| *time > self.time_ns).map(|(_, text)| text.len() as u64);
        let files = seen
            .files
            .range(self.file..)
            .map(|(file, size)| size.saturating_sub(if *file == self.file { self.offset } else { 0 }));
        events.chain(files).sum()
    }

    /// Opens the current file. If that was emptied, this goes to its start, and if it was shortened, to its end.
    pub(crate) fn open(&mut self, stream: &Stream) -> io::Result<File> {
        let file = stream.dir()?.open_file(stream.file_name(self.file))?;
        self.offset = if head_of(&file, self.offset)? == self.head {
            self.offset.min(file.metadata()?.len())
        } else {
            0
        };
        Ok(file)
    }

    /// One turn. It sets `idle_at` if there is no more.
    pub(crate) fn read(&mut self, stream: &Stream) -> Vec<Line> {
        let (seen, before) = (stream.seen.lock(), *self);
        let mut lines = Vec::new();
        if stream.kind == Kind::Events {
            let new = seen.events.iter().filter(|(time, _)| *time > self.time_ns);
            lines.extend(new.map(|(time_ns, text)| Line {
                time_ns: *time_ns,
                text: text.clone(),
                mark: None,
            }));
            self.time_ns = lines.iter().map(|line| line.time_ns).max().unwrap_or(self.time_ns);
        } else if let Err(error) = self.read_file(stream, &seen, &mut lines) {
            // The rotation has just removed it, most likely, and the next look shows that.
            tracing::debug!(stream = stream.key, %error, "cannot read a log file");
        }
        self.idle_at = (*self == before).then_some(seen.version);
        lines
    }

    fn read_file(&mut self, stream: &Stream, seen: &Seen, lines: &mut Vec<Line>) -> io::Result<()> {
        let Some((&number, &size)) = seen.files.range(self.file..).next().or(seen.files.first_key_value())
        else {
            return Ok(());
        };
        if number != self.file {
            let bytes = number
                .saturating_sub(self.file)
                .saturating_mul(stream.task.file_bytes)
                .saturating_sub(self.offset);
            lines.push(Line::of_loss(
                self.stamp(seen),
                bytes,
                "their files were removed before the sink took them",
            ));
            (self.file, self.offset) = (number, 0);
        }
        let (file, is_newest) = (self.open(stream)?, seen.files.range(number + 1..).next().is_none());
        // Only what a look has seen has its time.
        let size = if is_newest { size } else { file.metadata()?.len() };
        let mut bytes = vec![0; size.saturating_sub(self.offset).min(TURN as u64) as usize];
        file.read_exact_at(&mut bytes, self.offset)?;
        let is_all = self.offset + bytes.len() as u64 >= size && (seen.has_ended || !is_newest);
        for piece in bytes.split_inclusive(|byte| *byte == b'\n').take(TURN / LINE_BYTES) {
            let (text, length, mark) = match piece.strip_suffix(b"\n") {
                Some(line) => (line.strip_suffix(b"\r").unwrap_or(line), piece.len(), None),
                None if is_all => (piece, piece.len(), (!is_newest).then_some(Mark::Partial)),
                None if piece.len() == TURN => {
                    let cut = (TURN - 4..TURN).rfind(|at| piece[*at] & 0xc0 != 0x80).unwrap_or(TURN - 1);
                    (&piece[..cut], cut, Some(Mark::Partial))
                }
                None => break,
            };
            self.offset += length as u64;
            lines.push(Line {
                time_ns: self.stamp(seen),
                text: String::from_utf8_lossy(text).into_owned(),
                mark,
            });
        }
        if !is_newest && self.offset >= size {
            (self.file, self.offset) = (number + 1, 0);
        }
        self.head = head_of(&file, self.offset)?;
        Ok(())
    }

    fn stamp(&mut self, seen: &Seen) -> i64 {
        let known = seen.times.range((self.file, self.offset)..).next().map_or(0, |(_, time)| *time);
        // After the clock was set back, the lines follow it.
        let is_near = (0..1_000_000_000).contains(&self.time_ns.saturating_sub(known));
        self.time_ns = if is_near || known == 0 { self.time_ns.saturating_add(1) } else { known };
        self.time_ns
    }
}

/// A checksum, which is stored and so must stay the same.
fn head_of(file: &File, offset: u64) -> io::Result<u64> {
    let mut head = vec![0; offset.min(HEAD) as usize];
    let length = file.read_at(&mut head, 0)?;
    Ok(head[..length]
        .iter()
        .fold(0, |sum: u64, byte| sum.wrapping_mul(257).wrapping_add(u64::from(*byte) + 1)))
}
