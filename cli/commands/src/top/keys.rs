//! Keyboard input of `top`.

use std::io::Read;
use tokio::sync::mpsc;

/// Capacity of the key queue.
const KEYS_MAX: usize = 16;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Key {
    Quit,
    /// Selects the next table.
    Next,
    Up,
    Down,
    PageUp,
    PageDown,
}

/// A stream of key presses.
pub(super) struct Keys {
    pressed: mpsc::Receiver<Key>,
}

impl Keys {
    /// Listen to standard input, in a thread that ends with the program.
    pub(super) fn listen() -> Keys {
        let (sender, pressed) = mpsc::channel(KEYS_MAX);
        std::thread::spawn(move || {
            let mut bytes = [0; 64];
            while let Ok(length @ 1..) = std::io::stdin().lock().read(&mut bytes) {
                for key in read(&bytes[..length]) {
                    if sender.blocking_send(key).is_err() {
                        return;
                    }
                }
            }
        });
        Keys { pressed }
    }

    /// The next key, or `None` at end of input.
    pub(super) async fn next(&mut self) -> Option<Key> {
        self.pressed.recv().await
    }
}

/// Decodes a chunk of input. Unknown keys are ignored.
fn read(mut bytes: &[u8]) -> Vec<Key> {
    const KNOWN: [(&[u8], Key); 12] = [
        (b"\x1b[A", Key::Up),
        (b"\x1b[B", Key::Down),
        (b"\x1bOA", Key::Up),
        (b"\x1bOB", Key::Down),
        (b"\x1b[5~", Key::PageUp),
        (b"\x1b[6~", Key::PageDown),
        (b"k", Key::Up),
        (b"j", Key::Down),
        (b" ", Key::PageDown),
        (b"\t", Key::Next),
        (b"q", Key::Quit),
        (b"\x03", Key::Quit),
    ];
    let mut keys = Vec::new();
    while !bytes.is_empty() {
        match KNOWN.iter().find(|(text, _)| bytes.starts_with(text)) {
            Some((text, key)) => {
                keys.push(*key);
                bytes = &bytes[text.len()..];
            }
            None => bytes = &bytes[1..],
        }
    }
    keys
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn escape_sequences_and_letters_are_decoded() {
        assert_eq!(read(b"\x1b[A\x1b[6~x\tq"), [Key::Up, Key::PageDown, Key::Next, Key::Quit]);
        assert_eq!(read(b"\x03"), [Key::Quit]);
        assert!(read(b"\x1b").is_empty());
    }
}
