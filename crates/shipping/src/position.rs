//! A position in a stream, and the reading of the lines that follow it.

use std::io;

use serde::{Deserialize, Serialize};

use crate::batch::{LINE_BYTES, Line, Mark, PIECE_BYTES_MIN, TIME_STEP_NS, loss_in_words};
use crate::files::LogFile;
use crate::stream::{Seen, Stream};

/// The bytes of one turn of a stream. A longer line is sent in pieces.
const TURN: usize = 64 << 10;
/// What a gap in the events counts as. The agent does not know how many there were.
const DROPPED_EVENTS_BYTES: u64 = 1_000;
/// The steps of a flood can take its times ahead of its file's. A larger lead means that the clock was set back.
const LEAD_MAX_NS: i64 = 60_000_000_000;

#[derive(Clone, Copy, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Position {
    file: u64,
    offset: u64,
    /// See [`LogFile::checksum`].
    head: u64,
    /// Of the last line. Each has a later one, because some sinks order by it and drop repetitions.
    pub(crate) time_ns: i64,
    /// The file's [`LogFile::emptied_bytes`] when `offset` was valid.
    #[serde(skip)]
    emptied_bytes: u64,
    /// The sum of the losses before this position. A loss that is read twice does not raise it twice.
    #[serde(skip)]
    pub(crate) lost_bytes: u64,
    /// The time of the next line, if that has had to wait for older ones.
    #[serde(skip)]
    next_ns: Option<i64>,
    /// The version of the stream at which there was no more to read.
    #[serde(skip)]
    idle_at: Option<u64>,
}

impl Position {
    /// For a new sink, which has not lost what was gone before it came.
    pub(crate) fn at_oldest(seen: &Seen) -> Position {
        Position {
            file: seen.files.by_number.keys().next().copied().unwrap_or(0),
            time_ns: seen.events.after(0).next().map_or(0, |event| event.time_ns - TIME_STEP_NS),
            ..Position::default()
        }
    }

    /// Fits a stored position to its file: to the start if that was emptied, and to the end if it was shortened.
    pub(crate) fn resumed(mut self, seen: &Seen) -> Position {
        if let Some(file) = seen.files.by_number.get(&self.file) {
            self.offset =
                if file.checksum(self.offset) == self.head { self.offset.min(file.size) } else { 0 };
            self.head = file.checksum(self.offset);
        }
        self
    }

    /// About how many bytes follow, those of lost files included.
    pub(crate) fn left(mut self, stream: &Stream) -> u64 {
        let seen = stream.seen.lock();
        let lost = self.skip_what_is_gone(stream, &seen).map_or(0, |(bytes, _)| bytes);
        let events = seen.events.after(self.time_ns).map(|event| event.text.len() as u64);
        let files = seen.files.by_number.range(self.file..).map(|(_, file)| file.size);
        events.chain(files).fold(lost, u64::saturating_add).saturating_sub(self.offset)
    }

    pub(crate) fn is_idle(&self, stream: &Stream) -> bool {
        self.idle_at == Some(stream.seen.lock().version)
    }

    /// The next line is not older than this, unless the clock was set back.
    pub(crate) fn next_time_ns(&self) -> i64 {
        self.next_ns.unwrap_or(self.time_ns)
    }

    /// One turn, with no line that is newer than `until_ns`. Returns whether another turn may give more.
    pub(crate) fn read(&mut self, stream: &Stream, until_ns: i64, lines: &mut Vec<Line>) -> bool {
        let seen = stream.seen.lock();
        self.next_ns = None;
        let before = *self;
        let mut turn = Turn { position: self, seen: &seen, until_ns, lines };
        turn.read_events();
        let outcome = turn.read_file(stream);
        self.idle_at = (*self == before).then_some(seen.version);
        drop(seen);
        if let Err(error) = outcome {
            tracing::debug!(stream = stream.key, %error, "cannot read a log file");
            // The rotation has just removed it, most likely. While the stream seems idle, newer lines of its job go ahead.
            stream.look();
        }
        self.idle_at.is_none() && self.next_ns.is_none()
    }

    /// Returns about how many bytes that were, and why they are gone.
    fn skip_what_is_gone(&mut self, stream: &Stream, seen: &Seen) -> Option<(u64, &'static str)> {
        let files = &seen.files.by_number;
        let (&number, file) = files.range(self.file..).next().or(files.first_key_value())?;
        let emptied = file.emptied_bytes.saturating_sub(self.emptied_bytes);
        let loss = if number != self.file {
            let bytes = match seen.files.end_of_removed {
                Some((removed, size)) if removed == self.file && number <= removed + 1 => {
                    size.saturating_sub(self.offset)
                }
                // A file can end a little beyond its size, so the loss is not certain to be empty.
                _ => {
                    let removed = number.saturating_sub(self.file).saturating_mul(stream.task.file_bytes);
                    removed.saturating_sub(self.offset).max(1)
                }
            };
            self.emptied_bytes = 0;
            (bytes, "their files were removed before the sink took them")
        } else if emptied > 0 {
            self.emptied_bytes = file.emptied_bytes;
            (emptied.saturating_sub(self.offset), "their file was emptied before the sink took them")
        } else {
            self.offset = self.offset.min(file.size);
            return None;
        };
        *self = Position { file: number, offset: 0, head: 0, ..*self };
        Some(loss)
    }

    /// The time of the next line. It leaves a step for each piece into which syslog may cut that.
    fn time_after(&self, written_ns: Option<i64>, length: usize) -> i64 {
        let earliest = self.time_ns.saturating_add(TIME_STEP_NS * (1 + length / PIECE_BYTES_MIN) as i64);
        let is_behind = |written_ns: &i64| (0..LEAD_MAX_NS).contains(&earliest.saturating_sub(*written_ns));
        written_ns.filter(|written_ns| !is_behind(written_ns)).unwrap_or(earliest)
    }
}

struct Turn<'a> {
    position: &'a mut Position,
    seen: &'a Seen,
    until_ns: i64,
    lines: &'a mut Vec<Line>,
}

impl Turn<'_> {
    /// Adds a line and moves on, or returns false if it is too new.
    fn take(&mut self, mut end: Position, text: String, mark: Option<Mark>) -> bool {
        if end.time_ns > self.until_ns {
            self.position.next_ns = Some(end.time_ns);
            return false;
        }
        if let Some(Mark::Lost { bytes, .. }) = mark {
            end.lost_bytes = end.lost_bytes.saturating_add(bytes);
        }
        *self.position = end;
        self.lines.push(Line { text, mark, end });
        true
    }

    fn take_loss(&mut self, end: Position, bytes: u64, why: &str) -> bool {
        self.take(end, loss_in_words(bytes, why), Some(Mark::Lost { bytes, why: why.to_owned() }))
    }

    fn read_events(&mut self) {
        let events = &self.seen.events;
        if let Some(first) = events.after(self.position.time_ns).next()
            && events.has_gap_after(self.position.time_ns)
        {
            let end = Position { time_ns: first.time_ns - TIME_STEP_NS, ..*self.position };
            if !self.take_loss(end, DROPPED_EVENTS_BYTES, "the task has had more events than the agent keeps")
            {
                return;
            }
        }
        for event in events.after(self.position.time_ns) {
            if !self.take(
                Position { time_ns: event.time_ns, ..*self.position },
                event.text.clone(),
                event.mark.clone(),
            ) {
                return;
            }
        }
    }

    fn read_file(&mut self, stream: &Stream) -> io::Result<()> {
        let files = &self.seen.files;
        let mut start = *self.position;
        if let Some((bytes @ 1.., why)) = start.skip_what_is_gone(stream, self.seen) {
            start.time_ns = start.time_after(files.time_of((start.file, 0)), 0);
            self.take_loss(start, bytes, why);
            return Ok(());
        }
        *self.position = start;
        let Some(file) = files.by_number.get(&start.file) else { return Ok(()) };
        let is_newest = files.by_number.range(start.file + 1..).next().is_none();
        let bytes = file.read(stream, (start.file, start.offset), TURN)?;
        let reaches_the_end = start.offset + bytes.len() as u64 >= file.size;
        for piece in bytes.split_inclusive(|byte| *byte == b'\n').take(TURN / LINE_BYTES) {
            let mut complete_ns = None;
            let (text, length, mark) = match piece.strip_suffix(b"\n") {
                Some(line) => (line.strip_suffix(b"\r").unwrap_or(line), piece.len(), None),
                None if reaches_the_end && !is_newest => (piece, piece.len(), Some(Mark::Partial)),
                None if reaches_the_end && self.seen.ended_ns.is_some() => {
                    // It may have waited for hours, and newer lines of the job have gone ahead.
                    complete_ns = self.seen.ended_ns;
                    (piece, piece.len(), None)
                }
                None if piece.len() == TURN => {
                    let cut = (TURN - 4..TURN).rfind(|at| piece[*at] & 0xc0 != 0x80).unwrap_or(TURN - 1);
                    (&piece[..cut], cut, Some(Mark::Partial))
                }
                None => break,
            };
            let text = String::from_utf8_lossy(text).into_owned();
            let mut end = Position { offset: self.position.offset + length as u64, ..*self.position };
            end.time_ns = end.time_after(files.time_of((end.file, end.offset)).max(complete_ns), text.len());
            if !LogFile::is_past_head(self.position.offset) {
                end.head = file.checksum(end.offset);
            }
            if !self.take(end, text, mark) {
                return Ok(());
            }
        }
        if !is_newest && self.position.offset >= file.size {
            *self.position =
                Position { file: start.file + 1, offset: 0, head: 0, emptied_bytes: 0, ..*self.position };
        }
        Ok(())
    }
}
