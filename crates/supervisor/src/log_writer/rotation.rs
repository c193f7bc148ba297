//! The log files of one stream: `<task>.stdout.N`, where the highest N is the newest.
//!
//! A file ends with a whole line. Only a line that is as long as a file is cut.

use std::fs::File;
use std::io::Write;
use std::os::unix::fs::{FileExt, MetadataExt};
use std::time::{Duration, Instant};

use serde::{Deserialize, Serialize};
use sorting::SliceOrder;
use workdir::Dir;

use crate::wire::LogSpec;

/// A line whose end has not arrived begins in a file only if that has this much room, or a sixteenth of its size.
/// Holding the line back instead would hide a prompt or a progress bar. A longer line makes its file larger.
const RESERVE_BYTES: u64 = 64 << 10;
/// How often a stream that is written checks that its file still has its name.
const LOOK_EVERY: Duration = Duration::from_millis(250);

/// How far a stream has been written.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct LogPosition {
    /// Number of the newest file.
    pub number: u64,
    /// Size of that file, bytes.
    pub size: u64,
}

/// The log files of one stream.
pub struct Rotation {
    logs: LogSpec,
    stem: String,
    max_files: u64,
    max_bytes: u64,
    number: u64,
    written: u64,
    /// Bytes after the file's last line feed.
    open_line: u64,
    file: Option<File>,
    has_dropped: bool,
    looked: Instant,
    /// While the output repeats what the files have already: how far it has come.
    replay: Option<LogPosition>,
}

impl Rotation {
    /// Continues at `place`, or at the end if it is `None`.
    ///
    /// What the files have after `place` stays unless the output differs from it. Their readers would take a truncation
    /// for a loss, and after a power cut the output may not come again.
    pub fn resume(logs: &LogSpec, stem: &str, place: Option<LogPosition>) -> Self {
        let rotation = Self::open(logs, stem);
        Rotation { replay: place.filter(|place| *place < rotation.end()), ..rotation }
    }

    /// How far the stream has been written.
    pub fn place(&self) -> LogPosition {
        self.replay.unwrap_or(self.end())
    }

    fn end(&self) -> LogPosition {
        LogPosition { number: self.number, size: self.written }
    }

    /// Returns the part of the output that the files do not have yet.
    fn skip_replayed<'a>(&mut self, mut bytes: &'a [u8]) -> &'a [u8] {
        while let Some(place) = self.replay.filter(|_| !bytes.is_empty()) {
            let next = match self.read(place, bytes.len()) {
                Some(stored) if stored.is_empty() => LogPosition { number: place.number + 1, size: 0 },
                Some(stored) if stored[0] == bytes[0] => {
                    let equal = stored.iter().zip(bytes).take_while(|(old, new)| old == new).count();
                    bytes = &bytes[equal..];
                    LogPosition { size: place.size + equal as u64, ..place }
                }
                _ => {
                    self.truncate(place);
                    break;
                }
            };
            self.replay = (next < self.end()).then_some(next);
        }
        bytes
    }

    fn read(&self, place: LogPosition, most: usize) -> Option<Vec<u8>> {
        let file = self.logs.open().ok()?.open_file(format!("{}.{}", self.stem, place.number)).ok()?;
        let mut bytes = vec![0; most];
        let length = file.read_at(&mut bytes, place.size).ok()?;
        bytes.truncate(length);
        Some(bytes)
    }

    /// Removes all that follows `place`, and continues there.
    fn truncate(&mut self, place: LogPosition) {
        if let Ok(dir) = self.logs.open() {
            for number in numbers(&dir, &self.stem).into_iter().filter(|number| *number > place.number) {
                // If removal fails, a later rotation reuses the file.
                let _ = dir.remove_file(format!("{}.{number}", self.stem));
            }
            if let Ok(file) = dir.append(format!("{}.{}", self.stem, place.number))
                && file.metadata().is_ok_and(|found| found.len() > place.size)
            {
                let _ = file.set_len(place.size);
            }
        }
        *self = Self::open(&self.logs, &self.stem);
    }

    /// True once output could not be written.
    pub fn has_dropped(&self) -> bool {
        self.has_dropped
    }

    fn open(logs: &LogSpec, stem: &str) -> Self {
        let newest = logs.open().ok().and_then(|dir| numbers(&dir, stem).pop()).unwrap_or(0);
        let mut rotation = Rotation {
            logs: logs.clone(),
            stem: stem.to_owned(),
            max_files: logs.max_files.max(1),
            max_bytes: logs.max_bytes.max(1),
            number: newest,
            written: 0,
            open_line: 0,
            file: None,
            has_dropped: false,
            looked: Instant::now(),
            replay: None,
        };
        rotation.reopen();
        rotation
    }

    fn reopen(&mut self) {
        let name = format!("{}.{}", self.stem, self.number);
        self.file = self.logs.open().and_then(|dir| dir.append(&name)).ok();
        self.written =
            self.file.as_ref().and_then(|file| file.metadata().ok()).map_or(0, |metadata| metadata.len());
        self.open_line = self.last_line_bytes(&name).unwrap_or(self.written);
    }

    /// The bytes after the last line feed; `None` if there is none near the file's end.
    fn last_line_bytes(&self, name: &str) -> Option<u64> {
        let length = self.written.min(RESERVE_BYTES);
        let mut end = vec![0; usize::try_from(length).ok()?];
        self.logs.open().ok()?.open_file(name).ok()?.read_exact_at(&mut end, self.written - length).ok()?;
        end.iter().rev().position(|byte| *byte == b'\n').map(|bytes| bytes as u64)
    }

    /// Appends a message of the agent as a line of its own.
    pub fn write_line(&mut self, text: &str) {
        if let Some(place) = self.replay {
            self.truncate(place);
        }
        let start = if self.open_line > 0 { "\n" } else { "" };
        self.write(format!("{start}{text}\n").as_bytes());
    }

    /// Appends output, and begins a new file where one is full.
    pub fn write(&mut self, bytes: &[u8]) {
        let mut bytes = self.skip_replayed(bytes);
        if self.looked.elapsed() >= LOOK_EVERY {
            self.looked = Instant::now();
            if self.has_lost_its_name() == Some(true) {
                // Readers that follow the log have the old file open, and go on at the next number.
                self.number += 1;
                self.reopen();
                self.remove_old();
            }
        }
        while !bytes.is_empty() {
            if self.file.is_none() {
                self.reopen();
            }
            let (now, later) = bytes.split_at(self.fitting(bytes));
            let Some(file) = &mut self.file else {
                self.has_dropped = true;
                return;
            };
            if now.is_empty() {
                self.number += 1;
                self.reopen();
                self.remove_old();
                continue;
            }
            if file.write_all(now).is_err() {
                // The disk is probably full. Reopen the file on the next write.
                (self.file, self.has_dropped) = (None, true);
                return;
            }
            self.written += now.len() as u64;
            let after_feed = now.iter().rev().position(|byte| *byte == b'\n');
            self.open_line = after_feed.map_or(self.open_line + now.len() as u64, |bytes| bytes as u64);
            bytes = later;
        }
    }

    /// True if someone has deleted or moved the open file.
    fn has_lost_its_name(&self) -> Option<bool> {
        let open = self.file.as_ref()?.metadata().ok()?.ino();
        let named = self.logs.open().ok()?.entry(format!("{}.{}", self.stem, self.number));
        Some(named.map_or_else(
            |error| error.kind() == std::io::ErrorKind::NotFound,
            |found| found.metadata().ino() != open,
        ))
    }

    /// How many of these bytes belong into the current file.
    fn fitting(&self, bytes: &[u8]) -> usize {
        let up_to = |limit: u64| &bytes[..bytes.len().min(usize::try_from(limit).unwrap_or(usize::MAX))];
        let is_feed = |byte: &u8| *byte == b'\n';
        if self.open_line > 0 {
            // Files of twice the size are the limit, whatever a task appends to them itself.
            let most = self.max_bytes.saturating_mul(2).saturating_sub(self.written);
            let rest = up_to(self.max_bytes.saturating_sub(self.open_line).min(most));
            return rest.iter().position(is_feed).map_or(rest.len(), |feed| feed + 1);
        }
        let room = self.max_bytes.saturating_sub(self.written);
        let reserve = RESERVE_BYTES.min(self.max_bytes / 16);
        match up_to(room).iter().rposition(is_feed) {
            Some(feed) => feed + 1,
            None if self.written == 0 || bytes.len() as u64 + reserve <= room => up_to(room).len(),
            None => 0,
        }
    }

    fn remove_old(&self) {
        let Ok(dir) = self.logs.open() else { return };
        for number in numbers(&dir, &self.stem) {
            if number.saturating_add(self.max_files) <= self.number {
                let _ = dir.remove_file(format!("{}.{number}", self.stem));
            }
        }
    }
}

/// Numbers of a stream's log files, ascending.
pub fn numbers(dir: &Dir, stem: &str) -> Vec<u64> {
    let number = |name: &str| name.strip_prefix(stem)?.strip_prefix('.')?.parse().ok();
    let mut numbers: Vec<u64> =
        dir.names().into_iter().flatten().filter_map(|name| name.to_str().and_then(number)).collect();
    numbers.order();
    numbers
}

#[cfg(test)]
mod tests {
    use super::*;

    fn logs(dir: &std::path::Path) -> LogSpec {
        LogSpec { dir: dir.to_owned(), max_files: 2, max_bytes: 4 }
    }

    #[test]
    fn files_rotate_at_their_size_and_the_oldest_go() {
        let dir = tempfile::tempdir().unwrap();
        let mut rotation = Rotation::open(&logs(dir.path()), "t.stdout");
        rotation.write(b"aaaabbbbcc");
        assert_eq!(numbers(&rotation.logs.open().unwrap(), "t.stdout"), [1, 2]);
        assert_eq!(std::fs::read(dir.path().join("t.stdout.1")).unwrap(), b"bbbb");
        assert_eq!(std::fs::read(dir.path().join("t.stdout.2")).unwrap(), b"cc");
        let mut again = Rotation::open(&logs(dir.path()), "t.stdout");
        again.write(b"ddee");
        assert_eq!(std::fs::read(dir.path().join("t.stdout.2")).unwrap(), b"ccdd");
        assert_eq!(std::fs::read(dir.path().join("t.stdout.3")).unwrap(), b"ee");
        assert_eq!(numbers(&rotation.logs.open().unwrap(), "t.stdout"), [2, 3]);
    }

    #[test]
    fn files_end_with_whole_lines_however_the_output_arrives() {
        let lines = |length: usize| (0..200).map(|n| format!("{n:0length$}\n")).collect::<String>();
        for (text, most) in [(lines(50), 1000), (lines(700), 2000)] {
            for piece in [1, 7, 333, text.len()] {
                let dir = tempfile::tempdir().unwrap();
                let logs = LogSpec { dir: dir.path().to_owned(), max_files: 1000, max_bytes: 1000 };
                // A new writer takes over in the middle of a line.
                for half in text.as_bytes().chunks(text.len() / 2 + 3) {
                    let mut rotation = Rotation::open(&logs, "t");
                    half.chunks(piece).for_each(|bytes| rotation.write(bytes));
                }
                let read = |number| std::fs::read_to_string(dir.path().join(format!("t.{number}"))).unwrap();
                let files: Vec<String> = numbers(&logs.open().unwrap(), "t").into_iter().map(read).collect();
                assert!(files.iter().all(|file| file.ends_with('\n') && file.len() <= most), "{piece}");
                assert_eq!(files.concat(), text);
            }
        }
    }

    #[test]
    fn resuming_removes_only_what_differs_from_the_output() {
        let text = "one\ntwo\nthree\nfour\n";
        for (again, expected) in [
            ("", text),
            ("two\n", text),
            ("two\nthree\nfour\nfive\n", "one\ntwo\nthree\nfour\nfive\n"),
            ("ten\n", "one\nten\n"),
        ] {
            for piece in [1, 100] {
                let dir = tempfile::tempdir().unwrap();
                let logs = LogSpec { dir: dir.path().to_owned(), max_files: 10, max_bytes: 8 };
                Rotation::open(&logs, "t").write(text.as_bytes());
                let mut place = LogPosition { number: 0, size: 4 };
                for bytes in std::iter::once(&b""[..]).chain(again.as_bytes().chunks(piece)) {
                    let mut rotation = Rotation::resume(&logs, "t", Some(place));
                    rotation.write(bytes);
                    place = rotation.place();
                }
                let read = |number| std::fs::read_to_string(dir.path().join(format!("t.{number}"))).unwrap();
                let all: String = numbers(&logs.open().unwrap(), "t").into_iter().map(read).collect();
                assert_eq!(all, expected, "{again:?} in pieces of {piece}");
            }
        }
    }

    #[test]
    fn a_vanished_directory_only_loses_output() {
        let dir = tempfile::tempdir().unwrap();
        let mut rotation = Rotation::open(&logs(&dir.path().join("gone")), "t.stderr");
        rotation.write(b"lost");
        assert!(rotation.has_dropped());
        assert!(!dir.path().join("gone").exists());
    }
}
