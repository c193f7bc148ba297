//! The bytes of a value that is being encoded, with MessagePack's markers and numbers in their shortest forms.

use rmp::Marker;

/// The marker of a text with fewer than 32 bytes, whose length is in the low bits.
const SHORT_TEXT: u8 = 0xa0;
const SPARE_BYTES: usize = 512;

/// Writes over bytes that exist already. Appending to a vector takes several calls for each marker and each number.
pub(super) struct Output {
    /// What lies beyond `length` means nothing.
    pub(super) buffer: Vec<u8>,
    pub(super) length: usize,
}

impl Output {
    #[inline]
    pub(super) fn put<const N: usize>(&mut self, bytes: [u8; N]) {
        self.put_start(bytes, N);
    }

    pub(super) fn put_unsigned(&mut self, number: u64) {
        match number {
            0..0x80 => self.put([number as u8]),
            0x80..0x100 => self.put_marked(Marker::U8, number, 1),
            0x100..0x1_0000 => self.put_marked(Marker::U16, number, 2),
            0x1_0000..0x1_0000_0000 => self.put_marked(Marker::U32, number, 4),
            _ => self.put_marked(Marker::U64, number, 8),
        }
    }

    pub(super) fn put_signed(&mut self, number: i64) {
        let bits = number.cast_unsigned();
        match number {
            0.. => self.put_unsigned(bits),
            -0x20.. => self.put([bits as u8]),
            -0x80.. => self.put_marked(Marker::I8, bits, 1),
            -0x8000.. => self.put_marked(Marker::I16, bits, 2),
            -0x8000_0000.. => self.put_marked(Marker::I32, bits, 4),
            _ => self.put_marked(Marker::I64, bits, 8),
        }
    }

    pub(super) fn put_text(&mut self, text: &str) {
        match self.room::<32>() {
            Some([marker, rest @ ..]) if text.len() < 32 => {
                *marker = SHORT_TEXT | text.len() as u8;
                rest[..text.len()].copy_from_slice(text.as_bytes());
                self.length += 1 + text.len();
            }
            _ => self.put_any_text(text),
        }
    }

    pub(super) fn put_binary(&mut self, bytes: &[u8]) {
        match bytes.len() {
            length @ ..0x100 => self.put_marked(Marker::Bin8, length as u64, 1),
            length => self.put_long_length(length, Marker::Bin16, Marker::Bin32),
        }
        self.put_slice(bytes);
    }

    pub(super) fn begin_list(&mut self, length: usize) {
        match length {
            ..16 => self.put([Marker::FixArray(length as u8).to_u8()]),
            _ => self.put_long_length(length, Marker::Array16, Marker::Array32),
        }
    }

    pub(super) fn begin_map(&mut self, length: usize) {
        match length {
            ..16 => self.put([Marker::FixMap(length as u8).to_u8()]),
            _ => self.put_long_length(length, Marker::Map16, Marker::Map32),
        }
    }

    /// A marker, and the lowest `width` bytes of a number.
    #[inline]
    pub(super) fn put_marked(&mut self, marker: Marker, number: u64, width: usize) {
        let marked = u128::from(marker.to_u8()) << 120 | u128::from(number << (64 - 8 * width)) << 56;
        self.put_start(marked.to_be_bytes(), 1 + width);
    }

    #[inline(never)]
    fn put_any_text(&mut self, text: &str) {
        match text.len() {
            length @ ..32 => self.put([SHORT_TEXT | length as u8]),
            length @ 32..0x100 => self.put_marked(Marker::Str8, length as u64, 1),
            length => self.put_long_length(length, Marker::Str16, Marker::Str32),
        }
        self.put_slice(text.as_bytes());
    }

    fn put_long_length(&mut self, length: usize, of_16_bits: Marker, of_32_bits: Marker) {
        match length {
            ..0x1_0000 => self.put_marked(of_16_bits, length as u64, 2),
            _ => self.put_marked(of_32_bits, length as u64, 4),
        }
    }

    /// Adds the first `count` bytes. To copy all of them is quicker, because their number is fixed.
    #[inline]
    fn put_start<const N: usize>(&mut self, bytes: [u8; N], count: usize) {
        let Some(room) = self.room() else { return self.grow_and_put(&bytes[..count]) };
        *room = bytes;
        self.length += count;
    }

    #[inline]
    fn put_slice(&mut self, bytes: &[u8]) {
        let end = self.length + bytes.len();
        let Some(room) = self.buffer.get_mut(self.length..end) else { return self.grow_and_put(bytes) };
        room.copy_from_slice(bytes);
        self.length = end;
    }

    #[inline]
    fn room<const N: usize>(&mut self) -> Option<&mut [u8; N]> {
        self.buffer.get_mut(self.length..)?.first_chunk_mut()
    }

    #[cold]
    fn grow_and_put(&mut self, bytes: &[u8]) {
        self.buffer.truncate(self.length);
        self.buffer.reserve(bytes.len() + SPARE_BYTES);
        self.buffer.extend_from_slice(bytes);
        self.buffer.extend_from_slice(&[0; SPARE_BYTES]);
        self.length += bytes.len();
    }
}
