//! One gzip file from pieces that are compressed apart. A compressor takes 300 KB, which a stream need not keep that way.

use std::io::{self, Write};

use flate2::write::DeflateEncoder;
use flate2::{Compression, Crc};

/// RFC 1952: the magic number, the method "deflate", no name, no time, an unknown system.
const HEADER: [u8; 10] = [0x1f, 0x8b, 8, 0, 0, 0, 0, 0, 0, 255];

/// `checksum` is that of the earlier pieces, and takes in this one.
pub(super) fn compress(
    text: &[u8],
    checksum: &mut Crc,
    is_first: bool,
    is_last: bool,
) -> io::Result<Vec<u8>> {
    checksum.update(text);
    let start = if is_first { HEADER.to_vec() } else { Vec::new() };
    let mut encoder = DeflateEncoder::new(start, Compression::fast());
    encoder.write_all(text)?;
    if !is_last {
        return encoder.flush_finish();
    }
    let mut bytes = encoder.finish()?;
    bytes.extend([checksum.sum(), checksum.amount()].map(u32::to_le_bytes).as_flattened());
    Ok(bytes)
}
