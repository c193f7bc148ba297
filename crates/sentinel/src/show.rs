//! Values as text, for `print` and for the reasons of a failure.

use crate::heap::Heap;
use crate::value::Value;

/// The most that one value or expression takes in a reason, in bytes.
pub(crate) const BRIEF_BYTES: usize = 200;
/// Deeper collections are shown as `...`.
const DEPTH_MAX: usize = 32;
/// In a reason, a map with more entries than this is shown by its name alone, if it has one.
const BRIEF_ENTRIES: usize = 4;

struct Writer<'a> {
    heap: &'a Heap,
    out: String,
    /// The writer stops once it has more bytes than this, so a huge value costs no more than a small one.
    limit: usize,
    is_brief: bool,
}

/// Values as `print` writes them. The result is longer than `limit` bytes if they did not fit.
pub(crate) fn printed(heap: &Heap, values: &[Value], limit: usize) -> String {
    let mut writer = Writer { heap, out: String::new(), limit, is_brief: false };
    writer.separated(values, " ", |writer, value| match value {
        // A subject's text must not pass for a line of the report.
        Value::Text(text) => writer.out.push_str(&writer.start_of(heap.text(text)).replace('\n', "\\n")),
        _ => writer.value(value, 0),
    });
    writer.out
}

/// A value on one short line.
pub(crate) fn brief(heap: &Heap, value: Value) -> String {
    let mut writer = Writer { heap, out: String::new(), limit: BRIEF_BYTES, is_brief: true };
    writer.value(value, 0);
    cut(writer.out)
}

pub(crate) fn cut(mut text: String) -> String {
    if text.len() > BRIEF_BYTES {
        text.truncate(text.floor_char_boundary(BRIEF_BYTES));
        text.push_str("...");
    }
    text
}

impl Writer<'_> {
    fn value(&mut self, value: Value, depth: usize) {
        let heap = self.heap;
        match value {
            Value::Bool(truth) => self.out.push_str(&truth.to_string()),
            Value::Int(number) => self.out.push_str(&number.to_string()),
            Value::Float(number) => self.out.push_str(&gotext::number::shown(number)),
            Value::Text(text) => self.out.push_str(&gotext::quote(&self.start_of(heap.text(text)))),
            Value::List(_) | Value::Map(_) if depth == DEPTH_MAX => self.out.push_str("..."),
            Value::List(list) => {
                self.out.push('[');
                self.separated(heap.list(list), ", ", |writer, item| writer.value(item, depth + 1));
                self.out.push(']');
            }
            Value::Map(map) => {
                let is_long = self.is_brief && heap.map(map).len() > BRIEF_ENTRIES;
                self.out.push('{');
                if let Some(name) = heap.field(map, b"name").filter(|_| is_long) {
                    self.out.push_str("\"name\": ");
                    self.value(name, depth + 1);
                    self.out.push_str(", ...");
                } else {
                    self.separated(heap.map(map), ", ", |writer, (key, item)| {
                        writer.value(key, depth + 1);
                        writer.out.push_str(": ");
                        writer.value(item, depth + 1);
                    });
                }
                self.out.push('}');
            }
            _ => self.out.push_str(value.kind()),
        }
    }

    fn separated<T: Copy>(&mut self, items: &[T], separator: &str, write: impl Fn(&mut Self, T)) {
        for (index, item) in items.iter().enumerate() {
            if self.out.len() > self.limit {
                return;
            }
            self.out.push_str(if index == 0 { "" } else { separator });
            write(self, *item);
        }
    }

    /// Enough of a string to pass the limit.
    fn start_of(&self, bytes: &[u8]) -> String {
        String::from_utf8_lossy(&bytes[..bytes.len().min(self.limit + 1)]).into_owned()
    }
}
