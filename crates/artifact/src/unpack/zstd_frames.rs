//! Reads all frames of a zstd file (RFC 8878). The library reads only one.

use std::fs::File;
use std::io::{self, BufReader, Read};

use ruzstd::decoding::errors::FrameDecoderError;
use ruzstd::decoding::{FrameDecoder, StreamingDecoder};

/// A frame with any last digit after this magic number holds no content.
const SKIPPABLE: u64 = 0x184D_2A50;
/// The bytes of a magic number and of a skippable frame's length.
const HEADER_BYTES: usize = 8;
/// The decoder's buffer grows to twice the window, and holds the old buffer while it does.
const MEMORY_PER_WINDOW: u64 = 4;

type Frame = StreamingDecoder<BufReader<File>, FrameDecoder>;

pub(super) struct Frames {
    /// Nothing after the last frame.
    frame: Option<Frame>,
    window_max: u64,
}

impl Frames {
    pub(super) fn new(file: BufReader<File>, memory_bytes: u64) -> io::Result<Self> {
        let window_max = memory_bytes / MEMORY_PER_WINDOW;
        let frame =
            next_frame(file, window_max)?.ok_or_else(|| io::Error::other("the zstd file has no frame"))?;
        Ok(Frames { frame: Some(frame), window_max })
    }
}

impl Read for Frames {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        while let Some(frame) = &mut self.frame {
            let read = frame.read(buffer)?;
            if read > 0 || buffer.is_empty() {
                return Ok(read);
            }
            if let Some(ended) = self.frame.take() {
                let written = ended.decoder.get_checksum_from_data();
                if written.is_some() && written != ended.decoder.get_calculated_checksum() {
                    return Err(io::Error::other("the checksum of a zstd frame is wrong"));
                }
                self.frame = next_frame(ended.into_inner(), self.window_max)?;
            }
        }
        Ok(0)
    }
}

fn next_frame(mut file: BufReader<File>, window_max: u64) -> io::Result<Option<Frame>> {
    loop {
        let mut header = Vec::with_capacity(HEADER_BYTES);
        let read = file.by_ref().take(HEADER_BYTES as u64).read_to_end(&mut header)?;
        if read == 0 {
            return Ok(None);
        }
        file.seek_relative(-(read as i64))?;
        header.resize(HEADER_BYTES, 0);
        if little_endian(&header[..4]) & !0xF == SKIPPABLE {
            file.seek_relative(HEADER_BYTES as i64 + little_endian(&header[4..]) as i64)?;
            continue;
        }
        return match StreamingDecoder::new_with_max_window_size(file, window_max) {
            Ok(frame) => Ok(Some(frame)),
            Err(FrameDecoderError::WindowSizeTooBig { requested, .. }) => {
                let why = format!(
                    "a zstd frame asks for a window of {} MiB, which takes four times as much",
                    requested >> 20
                );
                Err(io::Error::new(io::ErrorKind::OutOfMemory, why))
            }
            Err(error) => Err(io::Error::other(error)),
        };
    }
}

fn little_endian(bytes: &[u8]) -> u64 {
    bytes.iter().rev().fold(0, |number, byte| number << 8 | u64::from(*byte))
}
