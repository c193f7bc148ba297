//! A serializer that writes values straight into a heap. Going through `serde_json::Value` would take longer than
//! twenty policies do, and would lose the difference between the fields of a struct and the keys of a map.

mod fields;

use serde::Serialize;
use serde::ser::{self, Impossible};

use self::fields::Fields;
use crate::error::ConvertError;
use crate::heap::{self, Entry, Heap};
use crate::value::Value;
use crate::words::Words;

type Converted<T = Value> = Result<T, ConvertError>;

/// With `wanted`, structs get only the fields of these names. Maps always get all their keys.
pub(crate) fn convert<T: Serialize + ?Sized>(
    heap: &mut Heap,
    wanted: Option<&Words>,
    value: &T,
) -> Converted {
    value.serialize(Converter { heap, wanted, as_json: true })
}

struct Converter<'a> {
    heap: &'a mut Heap,
    wanted: Option<&'a Words>,
    /// What the value is told when it asks whether the format is for people.
    as_json: bool,
}

struct List<'a> {
    heap: &'a mut Heap,
    wanted: Option<&'a Words>,
    items: Vec<Value>,
}

struct Map<'a> {
    heap: &'a mut Heap,
    wanted: Option<&'a Words>,
    entries: Vec<Entry>,
}

/// Methods for the types whose values need no heap.
macro_rules! scalars {
    ($($method:ident($type:ty) => $variant:ident),+ $(,)?) => {
        $(fn $method(self, value: $type) -> Converted {
            Ok(Value::$variant(value.into()))
        })+
    };
}

impl<'a> ser::Serializer for Converter<'a> {
    type Ok = Value;
    type Error = ConvertError;
    type SerializeSeq = List<'a>;
    type SerializeMap = Map<'a>;
    type SerializeStruct = Fields<'a>;
    type SerializeTuple = Impossible<Value, ConvertError>;
    type SerializeTupleStruct = Self::SerializeTuple;
    type SerializeTupleVariant = Self::SerializeTuple;
    type SerializeStructVariant = Self::SerializeTuple;

    scalars! {
        serialize_bool(bool) => Bool, serialize_f32(f32) => Float, serialize_f64(f64) => Float,
        serialize_i8(i8) => Int, serialize_i16(i16) => Int, serialize_i32(i32) => Int, serialize_i64(i64) => Int,
        serialize_u8(u8) => Int, serialize_u16(u16) => Int, serialize_u32(u32) => Int,
    }

    fn is_human_readable(&self) -> bool {
        self.as_json
    }

    fn serialize_u64(self, value: u64) -> Converted {
        Ok(i64::try_from(value).map_or(Value::Float(value as f64), Value::Int))
    }

    fn serialize_char(self, value: char) -> Converted {
        self.serialize_str(value.encode_utf8(&mut [0; 4]))
    }

    fn serialize_str(self, value: &str) -> Converted {
        // The stored form of a driver's configuration is its JSON text, which is empty if there are no options.
        if !self.as_json && value.is_empty() {
            return Ok(self.heap.new_sorted_map(Vec::new())?);
        }
        self.serialize_bytes(value.as_bytes())
    }

    fn serialize_bytes(self, value: &[u8]) -> Converted {
        Ok(self.heap.new_text(value)?)
    }

    fn serialize_none(self) -> Converted {
        Ok(Value::Null)
    }

    fn serialize_some<T: Serialize + ?Sized>(self, value: &T) -> Converted {
        value.serialize(self)
    }

    fn serialize_unit(self) -> Converted {
        Ok(Value::Null)
    }

    fn serialize_unit_struct(self, _: &'static str) -> Converted {
        Ok(Value::Null)
    }

    fn serialize_unit_variant(self, _: &'static str, _: u32, variant: &'static str) -> Converted {
        self.serialize_bytes(variant.as_bytes())
    }

    fn serialize_newtype_struct<T: Serialize + ?Sized>(self, _: &'static str, value: &T) -> Converted {
        value.serialize(self)
    }

    fn serialize_seq(self, length: Option<usize>) -> Converted<List<'a>> {
        Ok(List { heap: self.heap, wanted: self.wanted, items: Vec::with_capacity(length.unwrap_or(0)) })
    }

    fn serialize_map(self, length: Option<usize>) -> Converted<Map<'a>> {
        Ok(Map { heap: self.heap, wanted: self.wanted, entries: Vec::with_capacity(length.unwrap_or(0)) })
    }

    fn serialize_struct(self, _: &'static str, length: usize) -> Converted<Fields<'a>> {
        Fields::new(self.heap, self.wanted, length)
    }

    fn serialize_newtype_variant<T: ?Sized>(
        self,
        name: &'static str,
        _: u32,
        _: &'static str,
        _: &T,
    ) -> Converted {
        unsupported(name)
    }

    fn serialize_tuple(self, _: usize) -> Converted<Self::SerializeTuple> {
        unsupported("a tuple")
    }

    fn serialize_tuple_struct(self, name: &'static str, _: usize) -> Converted<Self::SerializeTuple> {
        unsupported(name)
    }

    fn serialize_tuple_variant(
        self,
        name: &'static str,
        _: u32,
        _: &'static str,
        _: usize,
    ) -> Converted<Self::SerializeTuple> {
        unsupported(name)
    }

    fn serialize_struct_variant(
        self,
        name: &'static str,
        _: u32,
        _: &'static str,
        _: usize,
    ) -> Converted<Self::SerializeTuple> {
        unsupported(name)
    }
}

impl ser::SerializeSeq for List<'_> {
    type Ok = Value;
    type Error = ConvertError;

    fn serialize_element<T: Serialize + ?Sized>(&mut self, item: &T) -> Converted<()> {
        self.items.push(convert(self.heap, self.wanted, item)?);
        Ok(())
    }

    fn end(self) -> Converted {
        Ok(self.heap.new_list(self.items)?)
    }
}

impl ser::SerializeMap for Map<'_> {
    type Ok = Value;
    type Error = ConvertError;

    fn serialize_key<T: Serialize + ?Sized>(&mut self, key: &T) -> Converted<()> {
        self.entries.push((heap::as_key(convert(self.heap, self.wanted, key)?)?, Value::Null));
        Ok(())
    }

    fn serialize_value<T: Serialize + ?Sized>(&mut self, value: &T) -> Converted<()> {
        if let Some(entry) = self.entries.last_mut() {
            entry.1 = convert(self.heap, self.wanted, value)?;
        }
        Ok(())
    }

    fn end(self) -> Converted {
        Ok(self.heap.new_map(self.entries)?)
    }
}

fn unsupported<T>(what: &str) -> Converted<T> {
    Err(ConvertError(format!("policies have no form for {what}")))
}
