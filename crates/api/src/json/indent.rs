//! Pretty-prints JSON that is already encoded, keeping its key order and number formats.

/// Turns the output of `to_vec(value, false)` into that of `to_vec(value, true)`.
pub fn indent(compact: &[u8]) -> Vec<u8> {
    let mut out = Vec::with_capacity(2 * compact.len());
    Indenter::default().push(compact, &mut out);
    out.push(b'\n');
    out
}

/// Does the same for a text that comes in pieces, but does not add the last newline.
#[derive(Debug, Default)]
pub struct Indenter {
    depth: usize,
    place: Place,
}

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
enum Place {
    #[default]
    BetweenStrings,
    /// An empty list or object stays on its line, so the next byte decides.
    AfterOpening,
    InString,
    AfterBackslash,
}

impl Indenter {
    pub fn push(&mut self, compact: &[u8], out: &mut Vec<u8>) {
        for &byte in compact {
            self.place = match (self.place, byte) {
                (Place::BetweenStrings | Place::AfterOpening, _) => {
                    self.push_between_strings(byte, out);
                    continue;
                }
                (Place::InString, b'"') => Place::BetweenStrings,
                (Place::InString, b'\\') => Place::AfterBackslash,
                (Place::InString | Place::AfterBackslash, _) => Place::InString,
            };
            out.push(byte);
        }
    }

    fn push_between_strings(&mut self, byte: u8, out: &mut Vec<u8>) {
        let follows_opening = std::mem::take(&mut self.place) == Place::AfterOpening;
        let closes = matches!(byte, b'}' | b']');
        if closes {
            self.depth = self.depth.saturating_sub(1);
        }
        if closes != follows_opening {
            self.new_line(out);
        }
        out.push(byte);
        match byte {
            b'"' => self.place = Place::InString,
            b'{' | b'[' => {
                self.depth += 1;
                self.place = Place::AfterOpening;
            }
            b',' => self.new_line(out),
            b':' => out.push(b' '),
            _ => {}
        }
    }

    fn new_line(&self, out: &mut Vec<u8>) {
        out.push(b'\n');
        out.resize(out.len() + 4 * self.depth, b' ');
    }
}
