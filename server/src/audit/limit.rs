//! Cuts the texts and lists of an audit line, whose length the caller chooses.

use serde_json::Value;

/// Limits in bytes.
#[derive(Clone, Copy)]
pub(super) struct Limits {
    text: usize,
    /// Of a list's JSON.
    list: usize,
    /// One accepted request may change thousands of intentions.
    intentions: usize,
}

impl Limits {
    pub(super) const USER: Limits = Limits { text: 2 << 10, list: 8 << 10, intentions: 256 << 10 };
    pub(super) const WITHOUT_TOKEN: Limits = Limits { text: 512, list: 1 << 10, intentions: 1 << 10 };

    /// Marks a payload from which anything is cut. Mask its secrets first, because a part of one is not recognized.
    pub(super) fn apply(self, payload: &mut Value) {
        if self.cut(payload, self.list) {
            payload["truncated"] = true.into();
        }
    }

    fn cut(self, value: &mut Value, list_bytes: usize) -> bool {
        let mut is_cut = false;
        match value {
            Value::String(text) if text.len() > self.text => {
                text.truncate(text.floor_char_boundary(self.text - '…'.len_utf8()));
                text.push('…');
                is_cut = true;
            }
            Value::Array(items) => {
                let (mut bytes, count) = (0, items.len());
                items.retain_mut(|item| {
                    if bytes <= list_bytes {
                        is_cut |= self.cut(item, list_bytes);
                        bytes += item.to_string().len() + 1;
                    }
                    bytes <= list_bytes
                });
                is_cut |= items.len() < count;
            }
            Value::Object(fields) => {
                for (name, field) in fields {
                    is_cut |= self.cut(field, if name == "intentions" { self.intentions } else { self.list });
                }
            }
            _ => {}
        }
        is_cut
    }
}
