//! Converts a struct to a map whose keys are in snake case.

use gotext::budget;
use serde::{Serialize, ser};

use super::{Converted, Converter, convert};
use crate::error::{ConvertError, Fault};
use crate::heap::{Entry, Heap};
use crate::value::{MapId, Value};
use crate::words::Words;

pub(super) struct Fields<'a> {
    heap: &'a mut Heap,
    wanted: Option<&'a Words>,
    entries: Vec<Entry>,
    is_partial: bool,
}

impl<'a> Fields<'a> {
    pub(super) fn new(heap: &'a mut Heap, wanted: Option<&'a Words>, count: usize) -> Converted<Self> {
        // The fields that are left out take time too, and no memory would show it.
        budget::steps(count / 2).map_err(Fault::from)?;
        let entries = Vec::with_capacity(if wanted.is_some() { count.min(8) } else { count });
        Ok(Fields { heap, wanted, entries, is_partial: false })
    }

    fn leaves_out(&mut self, name: &str) -> bool {
        let left_out = self.wanted.is_some_and(|wanted| !wanted.may_have(name));
        self.is_partial |= left_out;
        left_out
    }

    fn add(&mut self, name: &str, value: Value) {
        let key = self.heap.write(|out| snake_case(name.as_bytes(), out));
        self.entries.push((Value::Text(key), value));
    }
}

impl ser::SerializeStruct for Fields<'_> {
    type Ok = Value;
    type Error = ConvertError;

    fn serialize_field<T: Serialize + ?Sized>(&mut self, name: &'static str, value: &T) -> Converted<()> {
        if self.leaves_out(name) {
            return Ok(());
        }
        let converted = match convert(self.heap, self.wanted, value)? {
            // The API writes an empty collection as `null`. Its stored form tells which collection it is.
            Value::Null => {
                value.serialize(Converter { heap: self.heap, wanted: self.wanted, as_json: false })?
            }
            converted => converted,
        };
        self.add(name, converted);
        Ok(())
    }

    /// The API leaves these out of jobs and volumes while they are empty, but policies read them without `else`.
    fn skip_field(&mut self, name: &'static str) -> Converted<()> {
        if self.leaves_out(name) {
            return Ok(());
        }
        let empty = match name {
            "Parameters" => self.heap.new_sorted_map(Vec::new())?,
            "Constraints" | "DynamicPorts" | "ReservedPorts" => self.heap.new_list(Vec::new())?,
            "CNI" | "CheckRestart" | "ConsulToken" | "DNS" | "VaultToken" => Value::Null,
            _ => return Ok(()),
        };
        self.add(name, empty);
        Ok(())
    }

    fn end(self) -> Converted {
        Ok(match self.heap.new_map(self.entries)? {
            Value::Map(map) => Value::Map(MapId::new(map.index(), self.is_partial)),
            other => other,
        })
    }
}

/// `ParentID` becomes `parent_id`, and `LTarget` becomes `l_target`.
fn snake_case(name: &[u8], out: &mut Vec<u8>) {
    for (index, letter) in name.iter().enumerate() {
        if letter.is_ascii_uppercase()
            && index > 0
            && (!name[index - 1].is_ascii_uppercase()
                || name.get(index + 1).is_some_and(u8::is_ascii_lowercase))
        {
            out.push(b'_');
        }
        out.push(letter.to_ascii_lowercase());
    }
}
