//! The decoder. It reads the writer's output and that of `rmp-serde`.
//!
//! It dispatches on the expected type. `rmp-serde` dispatches on the input, which generates code for every token kind
//! in every type: with it, decoding was the largest part of the binary and took a tenth of a server's CPU time.

use rmp::Marker;
use serde::Deserializer;
use serde::de::{self, DeserializeSeed, Visitor};

use super::token::{ReadError, Token};

/// Maximum nesting depth. Real values have about a dozen levels; crafted input could have any number.
const DEPTH: u8 = 200;

/// The bytes that are still to be read.
pub(super) struct Reader<'de> {
    rest: &'de [u8],
    depth: u8,
}

type Read<T> = Result<T, ReadError>;

impl<'de> Reader<'de> {
    pub(super) fn new(bytes: &'de [u8]) -> Reader<'de> {
        Reader { rest: bytes, depth: 0 }
    }

    fn token(&mut self) -> Read<Token<'de>> {
        Token::take(&mut self.rest)
    }

    fn next_is(&self, wanted: impl Fn(Marker) -> bool) -> bool {
        self.rest.first().is_some_and(|first| wanted(Marker::from_u8(*first)))
    }

    /// Skips one value, including everything nested in it.
    fn skip(&mut self) -> Read<()> {
        let mut left = 1_u64;
        while left > 0 {
            left -= 1;
            left += match self.token()? {
                Token::List(len) => u64::from(len),
                Token::Map(len) => 2 * u64::from(len),
                _ => 0,
            };
        }
        Ok(())
    }

    /// Runs `read` on `len` elements or map entries, and requires it to consume them all.
    fn within<T>(&mut self, len: u32, read: impl FnOnce(&mut Elements<'_, 'de>) -> Read<T>) -> Read<T> {
        if self.depth == DEPTH {
            return Err(ReadError::Deep);
        }
        self.depth += 1;
        let mut elements = Elements { reader: self, left: len };
        let value = read(&mut elements)?;
        let left = elements.left;
        self.depth -= 1;
        if left == 0 { Ok(value) } else { Err(ReadError::Left(left)) }
    }
}

/// The remaining elements of a list or entries of a map.
struct Elements<'r, 'de> {
    reader: &'r mut Reader<'de>,
    left: u32,
}

impl<'de> de::SeqAccess<'de> for &mut Elements<'_, 'de> {
    type Error = ReadError;

    fn next_element_seed<T: DeserializeSeed<'de>>(&mut self, seed: T) -> Read<Option<T::Value>> {
        let Some(left) = self.left.checked_sub(1) else { return Ok(None) };
        self.left = left;
        seed.deserialize(&mut *self.reader).map(Some)
    }

    fn size_hint(&self) -> Option<usize> {
        // Each element takes at least one byte, which bounds a corrupt length.
        Some((self.left as usize).min(self.reader.rest.len()))
    }
}

impl<'de> de::MapAccess<'de> for &mut Elements<'_, 'de> {
    type Error = ReadError;

    fn next_key_seed<K: DeserializeSeed<'de>>(&mut self, seed: K) -> Read<Option<K::Value>> {
        de::SeqAccess::next_element_seed(self, seed)
    }

    fn next_value_seed<V: DeserializeSeed<'de>>(&mut self, seed: V) -> Read<V::Value> {
        seed.deserialize(&mut *self.reader)
    }

    fn size_hint(&self) -> Option<usize> {
        de::SeqAccess::size_hint(self)
    }
}

/// Defines methods that read one token and map each accepted kind to a visitor call.
macro_rules! expects {
    ($($method:ident: $what:literal { $($token:pat => $visit:ident($value:expr)),+ $(,)? })+) => {
        $(fn $method<V: Visitor<'de>>(self, visitor: V) -> Read<V::Value> {
            match self.token()? {
                $($token => visitor.$visit($value),)+
                other => Err(other.instead_of($what)),
            }
        })+
    };
}

macro_rules! integers {
    ($($method:ident)+) => {
        expects! { $($method: "a whole number" {
            Token::Unsigned(number) => visit_u64(number),
            Token::Signed(number) => visit_i64(number),
        })+ }
    };
}

macro_rules! reals {
    ($($method:ident)+) => {
        expects! { $($method: "a number" {
            Token::Double(number) => visit_f64(number),
            Token::Single(number) => visit_f32(number),
            Token::Unsigned(number) => visit_u64(number),
            Token::Signed(number) => visit_i64(number),
        })+ }
    };
}

macro_rules! texts {
    ($($method:ident)+) => {
        expects! { $($method: "a text" { Token::Text(bytes) => visit_borrowed_str(str::from_utf8(bytes)?) })+ }
    };
}

impl<'de> Deserializer<'de> for &mut Reader<'de> {
    type Error = ReadError;

    integers! {
        deserialize_i8 deserialize_i16 deserialize_i32 deserialize_i64
        deserialize_u8 deserialize_u16 deserialize_u32 deserialize_u64
    }
    reals! { deserialize_f32 deserialize_f64 }
    texts! { deserialize_char deserialize_str deserialize_string }
    expects! {
        deserialize_bool: "true or false" { Token::Bool(value) => visit_bool(value) }
        // Names are compared, not kept.
        deserialize_identifier: "a name" { Token::Text(name) => visit_bytes(name) }
    }

    fn deserialize_any<V: Visitor<'de>>(self, visitor: V) -> Read<V::Value> {
        match self.token()? {
            Token::Nil => visitor.visit_unit(),
            Token::Bool(value) => visitor.visit_bool(value),
            Token::Unsigned(number) => visitor.visit_u64(number),
            Token::Signed(number) => visitor.visit_i64(number),
            Token::Single(number) => visitor.visit_f32(number),
            Token::Double(number) => visitor.visit_f64(number),
            Token::Text(bytes) => visitor.visit_borrowed_str(str::from_utf8(bytes)?),
            Token::Bytes(bytes) => visitor.visit_borrowed_bytes(bytes),
            Token::List(len) => self.within(len, |elements| visitor.visit_seq(elements)),
            Token::Map(len) => self.within(len, |elements| visitor.visit_map(elements)),
        }
    }

    fn deserialize_bytes<V: Visitor<'de>>(self, visitor: V) -> Read<V::Value> {
        match self.token()? {
            Token::Bytes(bytes) | Token::Text(bytes) => visitor.visit_borrowed_bytes(bytes),
            Token::List(len) => self.within(len, |elements| visitor.visit_seq(elements)),
            other => Err(other.instead_of("bytes")),
        }
    }

    fn deserialize_byte_buf<V: Visitor<'de>>(self, visitor: V) -> Read<V::Value> {
        self.deserialize_bytes(visitor)
    }

    fn deserialize_option<V: Visitor<'de>>(self, visitor: V) -> Read<V::Value> {
        if self.next_is(|marker| marker == Marker::Null) {
            self.token()?;
            return visitor.visit_none();
        }
        visitor.visit_some(self)
    }

    fn deserialize_unit<V: Visitor<'de>>(self, visitor: V) -> Read<V::Value> {
        match self.token()? {
            Token::Nil | Token::List(0) => visitor.visit_unit(),
            other => Err(other.instead_of("nothing")),
        }
    }

    fn deserialize_unit_struct<V: Visitor<'de>>(self, _: &'static str, visitor: V) -> Read<V::Value> {
        self.deserialize_unit(visitor)
    }

    fn deserialize_newtype_struct<V: Visitor<'de>>(self, _: &'static str, visitor: V) -> Read<V::Value> {
        visitor.visit_newtype_struct(self)
    }

    fn deserialize_seq<V: Visitor<'de>>(self, visitor: V) -> Read<V::Value> {
        match self.token()? {
            Token::List(len) => self.within(len, |elements| visitor.visit_seq(elements)),
            other => Err(other.instead_of("a list")),
        }
    }

    fn deserialize_tuple<V: Visitor<'de>>(self, _: usize, visitor: V) -> Read<V::Value> {
        self.deserialize_seq(visitor)
    }

    fn deserialize_tuple_struct<V: Visitor<'de>>(
        self,
        _: &'static str,
        _: usize,
        visitor: V,
    ) -> Read<V::Value> {
        self.deserialize_seq(visitor)
    }

    fn deserialize_map<V: Visitor<'de>>(self, visitor: V) -> Read<V::Value> {
        match self.token()? {
            Token::Map(len) => self.within(len, |elements| visitor.visit_map(elements)),
            other => Err(other.instead_of("a map")),
        }
    }

    // A function that is never inlined is compiled once for each type, and not again in each crate; see `DECODERS`.
    #[inline(never)]
    fn deserialize_struct<V: Visitor<'de>>(
        self,
        _: &'static str,
        _: &'static [&'static str],
        visitor: V,
    ) -> Read<V::Value> {
        self.deserialize_map(visitor)
    }

    fn deserialize_enum<V: Visitor<'de>>(
        self,
        _: &'static str,
        _: &'static [&'static str],
        visitor: V,
    ) -> Read<V::Value> {
        let holds =
            !self.next_is(|marker| matches!(marker, Marker::FixStr(_) | Marker::Str8 | Marker::Str16));
        if holds {
            match self.token()? {
                Token::Map(1) => {}
                other => return Err(other.instead_of("a variant")),
            }
        }
        visitor.visit_enum(Variant { reader: self, holds })
    }

    fn deserialize_ignored_any<V: Visitor<'de>>(self, visitor: V) -> Read<V::Value> {
        self.skip()?;
        visitor.visit_unit()
    }

    fn is_human_readable(&self) -> bool {
        false
    }
}

/// An enum variant: its name, followed by its payload if it has one.
struct Variant<'r, 'de> {
    reader: &'r mut Reader<'de>,
    holds: bool,
}

impl<'r, 'de> Variant<'r, 'de> {
    fn held(self) -> Read<&'r mut Reader<'de>> {
        if self.holds { Ok(self.reader) } else { Err(ReadError::Hollow) }
    }
}

impl<'de> de::EnumAccess<'de> for Variant<'_, 'de> {
    type Error = ReadError;
    type Variant = Self;

    fn variant_seed<S: DeserializeSeed<'de>>(self, seed: S) -> Read<(S::Value, Self)> {
        Ok((seed.deserialize(&mut *self.reader)?, self))
    }
}

impl<'de> de::VariantAccess<'de> for Variant<'_, 'de> {
    type Error = ReadError;

    fn unit_variant(self) -> Read<()> {
        // A later version may have added a payload.
        if self.holds { self.reader.skip() } else { Ok(()) }
    }

    fn newtype_variant_seed<S: DeserializeSeed<'de>>(self, seed: S) -> Read<S::Value> {
        seed.deserialize(self.held()?)
    }

    fn tuple_variant<V: Visitor<'de>>(self, _: usize, visitor: V) -> Read<V::Value> {
        self.held()?.deserialize_seq(visitor)
    }

    fn struct_variant<V: Visitor<'de>>(self, _: &'static [&'static str], visitor: V) -> Read<V::Value> {
        self.held()?.deserialize_map(visitor)
    }
}
