//! Writes a container's messages to the task's log files, each exactly once.
//!
//! A checkpoint holds the last message of each stream and the file sizes at that point. After an interruption the files
//! continue at those sizes, and the messages up to those are skipped.

use std::fs::File;
use std::io;
use std::os::unix::fs::FileExt;

use jiff::Timestamp;
use serde::{Deserialize, Serialize};
use supervisor::log_writer::{LogPosition, Rotation};
use supervisor::wire::LogSpec;
use workdir::TaskDirs;

use super::LineEnds;
use super::message::Message;

/// The checkpoint file in the task's control directory.
const PROGRESS_FILE: &str = "docker.logs";
const STREAMS: [&str; 2] = ["stdout", "stderr"];

/// The checkpoint of one container's logs.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
struct Progress {
    container: String,
    /// The engine's timestamp of the last message.
    stamp: String,
    stdout: LogPosition,
    stderr: LogPosition,
    /// Those of stdout and stderr. Without them, everything up to `stamp` is written.
    #[serde(default)]
    last: Option<[Last; 2]>,
    #[serde(default)]
    has_gap: bool,
}

/// The last message of one stream. The engine keeps times in order only within a stream.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
struct Last {
    stamp: String,
    /// Messages that have this stamp.
    count: u64,
}

struct Stream {
    file: Rotation,
    last: Last,
    /// Until a read has passed the last message: its time, and how many messages of that time are still to be skipped.
    skip: Option<(Timestamp, u64)>,
}

/// The files of one container, handed to a blocking thread and back with each batch.
pub(super) struct Files {
    container: String,
    stamp: String,
    streams: [Stream; 2],
    note: File,
    line_ends: LineEnds,
    /// The engine or an earlier agent has dropped output.
    has_gap: bool,
}

impl Files {
    pub(super) fn open(dirs: &TaskDirs, logs: &LogSpec, task: &str, container: &str) -> io::Result<Self> {
        let control = dirs.open_control()?;
        let known = control.read(PROGRESS_FILE).ok().and_then(|bytes| read_progress(&bytes));
        let known = known.filter(|known| known.container == container);
        let streams = [0, 1].map(|index| {
            let place = known.as_ref().map(|known| [known.stdout, known.stderr][index]);
            let last = known.as_ref().map(|known| match &known.last {
                Some(last) => last[index].clone(),
                None => Last { stamp: known.stamp.clone(), count: u64::MAX },
            });
            let file = Rotation::resume(logs, &format!("{task}.{}", STREAMS[index]), place);
            Stream { file, last: last.unwrap_or_default(), skip: None }
        });
        let (Progress { stamp, has_gap, .. }, note) =
            (known.unwrap_or_default(), control.edit(PROGRESS_FILE)?);
        let files = Files {
            container: container.to_owned(),
            stamp,
            streams,
            note,
            line_ends: LineEnds::Kept,
            has_gap,
        };
        files.save();
        Ok(files)
    }

    /// Restores the line feeds that the container's log driver may drop.
    pub(super) fn with(self, line_ends: LineEnds) -> Self {
        Files { line_ends, ..self }
    }

    /// The time of the last message; `None` before the first.
    pub(super) fn newest(&self) -> Option<Timestamp> {
        self.stamp.parse().ok()
    }

    /// Prepares for a read that begins with messages which are already written.
    pub(super) fn rewind(&mut self) {
        for stream in &mut self.streams {
            stream.skip = stream.last.stamp.parse().ok().map(|time| (time, stream.last.count));
        }
    }

    /// The engine's next file has none of the written messages, but may begin with others of their time.
    pub(super) fn begin_next_file(&mut self) {
        self.streams.iter_mut().for_each(|stream| stream.last.count = 0);
        self.save();
    }

    /// Writes the messages that are new, then updates the checkpoint.
    pub(super) fn write(mut self, messages: &[Message]) -> Self {
        let mut texts = [Vec::new(), Vec::new()];
        for message in messages {
            let index = usize::from(message.is_stderr);
            if self.streams[index].takes(message) {
                texts[index].extend_from_slice(&message.text);
                // The parts of a long line have one stamp, and only the last part is short.
                let is_later_part = self.streams[index].last.count > 1;
                if self.line_ends == LineEnds::MayBeDropped && is_later_part && message.is_short_and_open() {
                    texts[index].push(b'\n');
                }
                if !message.stamp.is_empty() {
                    self.stamp.clone_from(&self.streams[index].last.stamp);
                }
            }
        }
        self.streams.iter_mut().zip(texts).for_each(|(stream, text)| stream.file.write(&text));
        self.save();
        self
    }

    /// False if output may be missing from the files.
    pub(super) fn is_whole(&self) -> bool {
        !self.has_gap && !self.streams.iter().any(|stream| stream.file.has_dropped())
    }

    /// Marks a gap with a line of the agent in both streams.
    pub(super) fn mark(&mut self, text: &str) {
        self.has_gap = true;
        self.streams.iter_mut().for_each(|stream| stream.file.write_line(text));
    }

    /// Adds a line of the agent to stderr.
    pub(super) fn explain(&mut self, text: &str) {
        self.streams[1].file.write_line(text);
    }

    fn save(&self) {
        let [stdout, stderr] = self.streams.each_ref().map(|stream| stream.file.place());
        let last = Some(self.streams.each_ref().map(|stream| stream.last.clone()));
        let progress = Progress {
            container: self.container.clone(),
            stamp: self.stamp.clone(),
            stdout,
            stderr,
            last,
            has_gap: !self.is_whole(),
        };
        if let Ok(mut note) = serde_json::to_vec(&progress) {
            // The file is overwritten in place, so a newline separates the checkpoint from the rest of a longer one.
            note.push(b'\n');
            // If this fails, the next agent goes back to an earlier checkpoint.
            let _ = self.note.write_all_at(&note, 0);
        }
    }
}

impl Stream {
    /// True for a new message, which becomes the last one.
    fn takes(&mut self, message: &Message) -> bool {
        if let Some((last, count)) = &mut self.skip {
            match message.time() {
                None => return true,
                Some(time) if time < *last => return false,
                Some(time) if time == *last && *count > 0 => {
                    *count -= 1;
                    return false;
                }
                Some(_) => self.skip = None,
            }
        }
        if message.stamp == self.last.stamp {
            self.last.count = self.last.count.saturating_add(1);
        } else if !message.stamp.is_empty() {
            self.last = Last { stamp: String::from_utf8_lossy(&message.stamp).into_owned(), count: 1 };
        }
        true
    }
}

fn read_progress(bytes: &[u8]) -> Option<Progress> {
    serde_json::from_slice(bytes.split(|byte| *byte == b'\n').next()?).ok()
}

/// Creates empty log files, so that they can be read before the first output.
pub(in crate::docker) fn touch(logs: &LogSpec, task: &str) {
    for kind in STREAMS {
        drop(Rotation::resume(logs, &format!("{task}.{kind}"), None));
    }
}

/// Removes the checkpoint of a removed container.
pub(in crate::docker) fn forget(dirs: &TaskDirs) {
    // A stale checkpoint is harmless, because it names its container.
    let _ = dirs.open_control().and_then(|control| control.remove_file(PROGRESS_FILE));
}

#[cfg(test)]
mod tests {
    use super::*;

    fn message(is_stderr: bool, second: u8, text: &'static str) -> Message {
        let stamp = format!("2026-12-24T15:00:{second:02}.000000000Z").into();
        Message { is_stderr, stamp, text: text.into() }
    }

    #[test]
    fn resuming_neither_loses_nor_repeats_lines() {
        // A long line has parts of one time, and a line of stderr comes after a newer one of stdout.
        let all = [
            (false, 1, "one\n"),
            (false, 3, "t"),
            (true, 2, "late\n"),
            (false, 3, "wo\n"),
            (false, 4, "end\n"),
        ];
        let all = all.map(|(is_stderr, second, text)| message(is_stderr, second, text));
        let earlier_release = r#"{"container":"c","stamp":"2026-12-24T15:00:01.000000000Z",
            "stdout":{"number":0,"size":4},"stderr":{"number":0,"size":0}}"#;
        for (written, checkpoint) in
            (0..=all.len()).map(|count| (count, None)).chain([(1, Some(earlier_release))])
        {
            let dir = tempfile::tempdir().unwrap();
            let dirs = workdir::AllocDir::at(dir.path().to_owned()).task("t");
            std::fs::create_dir_all(&dirs.control).unwrap();
            let logs = LogSpec { dir: dir.path().to_owned(), max_files: 2, max_bytes: 1000 };
            let open = || Files::open(&dirs, &logs, "t", "c").unwrap();
            // The agent is killed between a write and its checkpoint.
            let (killed, path) = (open().write(&all[..written]), dirs.control.join(PROGRESS_FILE));
            let saved = std::fs::read_to_string(&path).unwrap();
            killed.write(&all[written..all.len().min(written + 2)]);
            std::fs::write(path, checkpoint.map_or(saved, |text| text.replace('\n', ""))).unwrap();
            let mut files = open();
            files.rewind();
            files.write(&all);
            let read = |name: &str| std::fs::read_to_string(dir.path().join(name)).unwrap();
            assert_eq!([read("t.stdout.0"), read("t.stderr.0")], ["one\ntwo\nend\n", "late\n"], "{written}");
        }
    }
}
