//! The encoder: MessagePack with named fields, as `rmp-serde` writes it, but omitting blank fields.
//!
//! The names of blank fields would make up two thirds of a job's bytes in the log, the tables and snapshots. A missing
//! field decodes to its default.

use rmp::Marker;
use serde::ser::{self, Serialize, Serializer};

use super::blank::is_blank;
use super::output::Output;

pub(super) struct Writer<'a> {
    pub(super) to: &'a mut Output,
}

/// Boxed, so that the result of each field is returned in registers.
#[derive(Debug, thiserror::Error)]
#[error("{0}")]
pub(super) struct WriteError(Box<str>);

impl ser::Error for WriteError {
    fn custom<T: std::fmt::Display>(text: T) -> Self {
        WriteError(text.to_string().into())
    }
}

type Written = Result<(), WriteError>;

/// A struct being written. Its header is patched once the number of non-blank fields is known.
pub(super) struct Fields<'a> {
    to: &'a mut Output,
    header: usize,
    count: u8,
}

#[inline]
fn length(len: Option<usize>) -> Result<usize, WriteError> {
    len.ok_or_else(|| ser::Error::custom("a sequence without a length"))
}

impl<'a> Writer<'a> {
    fn variant(&mut self, name: &str) {
        self.to.begin_map(1);
        self.to.put_text(name);
    }

    /// Always uses MAP16. It costs two extra bytes, but patching the count never moves data.
    fn fields(self) -> Fields<'a> {
        let header = self.to.length;
        self.to.put([0xde, 0, 0]);
        Fields { to: self.to, header, count: 0 }
    }
}

macro_rules! numbers {
    ($($method:ident($ty:ty) => $write:ident as $as:ty),+ $(,)?) => {
        $(#[inline]
        fn $method(self, value: $ty) -> Written {
            self.to.$write(<$as>::from(value));
            Ok(())
        })+
    };
}

impl<'a> Serializer for Writer<'a> {
    type Ok = ();
    type Error = WriteError;
    type SerializeSeq = Writer<'a>;
    type SerializeTuple = Writer<'a>;
    type SerializeTupleStruct = Writer<'a>;
    type SerializeTupleVariant = Writer<'a>;
    type SerializeMap = Writer<'a>;
    type SerializeStruct = Fields<'a>;
    type SerializeStructVariant = Fields<'a>;

    numbers! {
        serialize_i8(i8) => put_signed as i64,
        serialize_i16(i16) => put_signed as i64,
        serialize_i32(i32) => put_signed as i64,
        serialize_i64(i64) => put_signed as i64,
        serialize_u8(u8) => put_unsigned as u64,
        serialize_u16(u16) => put_unsigned as u64,
        serialize_u32(u32) => put_unsigned as u64,
        serialize_u64(u64) => put_unsigned as u64,
    }

    fn serialize_bool(self, value: bool) -> Written {
        self.to.put([if value { Marker::True } else { Marker::False }.to_u8()]);
        Ok(())
    }

    fn serialize_f32(self, value: f32) -> Written {
        self.to.put_marked(Marker::F32, value.to_bits().into(), 4);
        Ok(())
    }

    fn serialize_f64(self, value: f64) -> Written {
        self.to.put_marked(Marker::F64, value.to_bits(), 8);
        Ok(())
    }

    fn serialize_char(self, value: char) -> Written {
        self.serialize_str(value.encode_utf8(&mut [0; 4]))
    }

    #[inline]
    fn serialize_str(self, value: &str) -> Written {
        self.to.put_text(value);
        Ok(())
    }

    #[inline]
    fn serialize_bytes(self, value: &[u8]) -> Written {
        self.to.put_binary(value);
        Ok(())
    }

    fn serialize_none(self) -> Written {
        self.serialize_unit()
    }

    fn serialize_some<T: Serialize + ?Sized>(self, value: &T) -> Written {
        value.serialize(self)
    }

    fn serialize_unit(self) -> Written {
        self.to.put([Marker::Null.to_u8()]);
        Ok(())
    }

    fn serialize_unit_struct(self, _: &'static str) -> Written {
        self.to.begin_list(0);
        Ok(())
    }

    fn serialize_unit_variant(self, _: &'static str, _: u32, variant: &'static str) -> Written {
        self.serialize_str(variant)
    }

    fn serialize_newtype_struct<T: Serialize + ?Sized>(self, _: &'static str, value: &T) -> Written {
        value.serialize(self)
    }

    fn serialize_newtype_variant<T: Serialize + ?Sized>(
        mut self,
        _: &'static str,
        _: u32,
        variant: &'static str,
        value: &T,
    ) -> Written {
        self.variant(variant);
        value.serialize(self)
    }

    fn serialize_seq(self, len: Option<usize>) -> Result<Self, WriteError> {
        self.to.begin_list(length(len)?);
        Ok(self)
    }

    fn serialize_tuple(self, len: usize) -> Result<Self, WriteError> {
        self.serialize_seq(Some(len))
    }

    fn serialize_tuple_struct(self, _: &'static str, len: usize) -> Result<Self, WriteError> {
        self.serialize_seq(Some(len))
    }

    fn serialize_tuple_variant(
        mut self,
        _: &'static str,
        _: u32,
        variant: &'static str,
        len: usize,
    ) -> Result<Self, WriteError> {
        self.variant(variant);
        self.serialize_seq(Some(len))
    }

    fn serialize_map(self, len: Option<usize>) -> Result<Self, WriteError> {
        self.to.begin_map(length(len)?);
        Ok(self)
    }

    fn serialize_struct(self, _: &'static str, _: usize) -> Result<Fields<'a>, WriteError> {
        Ok(self.fields())
    }

    fn serialize_struct_variant(
        mut self,
        _: &'static str,
        _: u32,
        variant: &'static str,
        _: usize,
    ) -> Result<Fields<'a>, WriteError> {
        self.variant(variant);
        Ok(self.fields())
    }

    fn is_human_readable(&self) -> bool {
        false
    }
}

impl Writer<'_> {
    fn element<T: Serialize + ?Sized>(&mut self, value: &T) -> Written {
        value.serialize(Writer { to: self.to })
    }
}

macro_rules! elements {
    ($($of:ident { $($method:ident),+ })+) => {
        $(impl ser::$of for Writer<'_> {
            type Ok = ();
            type Error = WriteError;

            $(fn $method<T: Serialize + ?Sized>(&mut self, value: &T) -> Written {
                self.element(value)
            })+

            fn end(self) -> Written {
                Ok(())
            }
        })+
    };
}

elements! {
    SerializeSeq { serialize_element }
    SerializeTuple { serialize_element }
    SerializeTupleStruct { serialize_field }
    SerializeTupleVariant { serialize_field }
    SerializeMap { serialize_key, serialize_value }
}

impl Fields<'_> {
    #[inline(never)]
    fn field<T: Serialize + ?Sized>(&mut self, name: &'static str, value: &T) -> Written {
        self.count += 1;
        self.to.put_text(name);
        value.serialize(Writer { to: self.to })
    }

    fn close(self) -> Written {
        if let Some(count) = self.to.buffer.get_mut(self.header + 2) {
            *count = self.count;
        }
        Ok(())
    }
}

impl ser::SerializeStruct for Fields<'_> {
    type Ok = ();
    type Error = WriteError;

    // Most fields are blank, and then need no call.
    #[inline]
    fn serialize_field<T: Serialize + ?Sized>(&mut self, name: &'static str, value: &T) -> Written {
        if is_blank(value) { Ok(()) } else { self.field(name, value) }
    }

    fn end(self) -> Written {
        self.close()
    }
}

/// Variants have no default to fall back to, so all of their fields are written.
impl ser::SerializeStructVariant for Fields<'_> {
    type Ok = ();
    type Error = WriteError;

    fn serialize_field<T: Serialize + ?Sized>(&mut self, name: &'static str, value: &T) -> Written {
        self.field(name, value)
    }

    fn end(self) -> Written {
        self.close()
    }
}
