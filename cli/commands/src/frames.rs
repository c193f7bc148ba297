//! Decodes the frames of a streamed file: concatenated JSON values with base64 data.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use serde::Deserialize;

/// Maximum bytes buffered for an incomplete frame. The agent's frames are much smaller.
const OPEN_MAX: usize = 4 << 20;

/// A piece of a file.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct Frame {
    /// Empty in a heartbeat.
    pub data: Vec<u8>,
    /// `file truncated`, `file deleted`; mostly empty.
    pub event: String,
    /// The file's path, and the offset in it at which the data ends.
    pub file: String,
    pub offset: u64,
}

#[derive(Deserialize, Default)]
#[serde(default, rename_all = "PascalCase")]
struct Wire {
    data: Option<String>,
    file_event: String,
    file: String,
    offset: u64,
}

/// An incremental frame decoder.
#[derive(Debug, Default)]
pub struct Frames {
    open: Vec<u8>,
}

impl Frames {
    /// Appends bytes and returns the completed frames, without heartbeats. Fails on malformed input.
    pub fn push(&mut self, bytes: &[u8]) -> Result<Vec<Frame>, String> {
        self.open.extend_from_slice(bytes);
        let mut values = serde_json::Deserializer::from_slice(&self.open).into_iter::<Wire>();
        let mut frames = Vec::new();
        for value in values.by_ref() {
            match value {
                Ok(wire) => frames.push(decoded(wire)?),
                Err(error) if error.is_eof() => break,
                Err(error) => return Err(format!("decoding a frame: {error}")),
            }
        }
        let read = values.byte_offset();
        // After an error, the offset points to the start of the incomplete value.
        self.open.drain(..read.min(self.open.len()));
        if self.open.len() > OPEN_MAX {
            return Err(format!("a frame is larger than {OPEN_MAX} bytes"));
        }
        frames.retain(|frame| *frame != Frame::default());
        Ok(frames)
    }
}

fn decoded(wire: Wire) -> Result<Frame, String> {
    let data = STANDARD
        .decode(wire.data.unwrap_or_default())
        .map_err(|error| format!("decoding a frame: {error}"))?;
    Ok(Frame { data, event: wire.file_event, file: wire.file, offset: wire.offset })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn frames_are_decoded_across_chunk_boundaries() {
        let text = br#"{}{"Data":"b25l","File":"a","Offset":3}{}{"FileEvent":"file deleted"}"#;
        for size in 1..text.len() {
            let mut frames = Frames::default();
            let mut all = Vec::new();
            for piece in text.chunks(size) {
                all.extend(frames.push(piece).unwrap());
            }
            let one = Frame { data: b"one".to_vec(), file: "a".to_owned(), offset: 3, ..Frame::default() };
            let deleted = Frame { event: "file deleted".to_owned(), ..Frame::default() };
            assert_eq!(all, [one, deleted], "in pieces of {size}");
        }
        assert!(Frames::default().push(b"no frame").is_err());
        assert!(Frames::default().push(br#"{"Data":"!"}"#).is_err());
    }
}
