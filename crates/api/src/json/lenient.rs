//! A deserializer over a parsed value that matches keys case-insensitively and tracks its path for errors.

use std::cell::RefCell;
use std::fmt;

use serde::de::{self, Deserialize, DeserializeSeed, IntoDeserializer, Visitor};
use serde::forward_to_deserialize_any;
use serde_json::{Number, Value};

use super::tree::Tree;

/// The keys that no field has taken, with their values.
pub(super) type Unknown = RefCell<Vec<(String, Value)>>;

pub(super) struct Reader<'a> {
    value: &'a Tree<'a>,
    path: Path<'a>,
}

/// The path from the root, kept on the stack so that success allocates nothing.
#[derive(Clone, Copy)]
struct Path<'a> {
    parent: Option<&'a Path<'a>>,
    name: &'a str,
    unknown: Option<&'a Unknown>,
}

impl fmt::Display for Path<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if let Some(parent) = self.parent {
            write!(f, "{parent}.")?;
        }
        f.write_str(self.name)
    }
}

/// A value does not match the expected type.
#[derive(Debug)]
pub(super) struct ShapeError(String);

impl fmt::Display for ShapeError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl std::error::Error for ShapeError {}

impl de::Error for ShapeError {
    fn custom<T: fmt::Display>(text: T) -> Self {
        ShapeError(text.to_string())
    }
}

impl<'a> Reader<'a> {
    pub(super) fn root(value: &'a Tree<'a>, unknown: Option<&'a Unknown>) -> Self {
        Reader { value, path: Path { parent: None, name: "", unknown } }
    }

    fn kind(&self) -> String {
        match self.value {
            Tree::Null => "null".into(),
            Tree::Bool(_) => "bool".into(),
            Tree::Number(number) => format!("number {number}"),
            Tree::String(_) => "string".into(),
            Tree::Array(_) => "array".into(),
            Tree::Object(_) => "object".into(),
        }
    }

    /// The known fields of a struct that have a value. Of two spellings of one field, the later counts.
    fn fields(self, name: &'static str, fields: &'static [&'static str]) -> Result<Pairs<'a>, ShapeError> {
        let Tree::Object(map) = self.value else {
            return Err(self.mismatch(name));
        };
        let root = Path { parent: None, name, ..self.path };
        let path = if self.path.parent.is_none() && self.path.name.is_empty() { root } else { self.path };
        let mut pairs: Vec<(&str, &Tree<'_>)> = Vec::with_capacity(map.len());
        for (key, value) in map.iter().filter(|(_, value)| !value.is_null()) {
            let key: &str = key;
            let exact = fields.iter().find(|field| **field == key);
            let Some(field) = exact.or_else(|| fields.iter().find(|field| field.eq_ignore_ascii_case(key)))
            else {
                if let Some(unknown) = path.unknown {
                    let value = Value::deserialize(Reader::root(value, None))?;
                    unknown.borrow_mut().push((format!("{path}.{key}"), value));
                }
                continue;
            };
            match pairs.iter_mut().find(|(known, _)| known == field) {
                Some(known) => known.1 = value,
                None => pairs.push((field, value)),
            }
        }
        Ok(Pairs { pairs: pairs.into_iter(), next: None, path, fields: true })
    }

    fn mismatch(&self, wanted: &str) -> ShapeError {
        // Go prints the number itself only if another numeric type was expected.
        let kind = match self.value {
            Tree::Number(_) if !wanted.contains("int") && !wanted.contains("float") => "number".to_owned(),
            _ => self.kind(),
        };
        if self.path.parent.is_none() {
            return ShapeError(format!("json: cannot unmarshal {kind} into Go value of type {wanted}"));
        }
        ShapeError(format!(
            "json: cannot unmarshal {kind} into Go struct field {} of type {wanted}",
            self.path
        ))
    }
}

macro_rules! integer {
    ($($method:ident $visit:ident $as:ident $wanted:literal),+) => {
        $(fn $method<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, ShapeError> {
            let whole = self.value.as_number().and_then(|number| number.$as().or_else(|| whole(number)?.try_into().ok()));
            match whole {
                Some(number) => visitor.$visit(number),
                None => Err(self.mismatch($wanted)),
            }
        })+
    };
}

/// Accepts `1.0` and `1e3` as integers too.
fn whole(number: &Number) -> Option<i64> {
    let number = number.as_f64()?;
    (number.fract() == 0.0 && number.abs() < 9e15).then_some(number as i64)
}

impl<'de> de::Deserializer<'de> for Reader<'_> {
    type Error = ShapeError;

    fn deserialize_any<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, ShapeError> {
        // Go's decoder returns duration errors unchanged, without a path.
        let placed = |error: ShapeError| match self.path.parent.is_none() || error.0.starts_with("time: ") {
            true => error,
            false => ShapeError(format!("{}: {error}", self.path)),
        };
        match self.value {
            Tree::Null => visitor.visit_unit(),
            Tree::Bool(on) => visitor.visit_bool(*on).map_err(placed),
            Tree::Number(number) => match (number.as_u64(), number.as_i64(), number.as_f64()) {
                (Some(number), _, _) => visitor.visit_u64(number).map_err(placed),
                (_, Some(number), _) => visitor.visit_i64(number).map_err(placed),
                (_, _, number) => visitor.visit_f64(number.unwrap_or(f64::NAN)).map_err(placed),
            },
            Tree::String(text) => visitor.visit_str(text).map_err(placed),
            Tree::Array(_) => self.deserialize_seq(visitor),
            Tree::Object(_) => self.deserialize_map(visitor),
        }
    }

    integer!(
        deserialize_i8 visit_i64 as_i64 "int8", deserialize_i16 visit_i64 as_i64 "int16",
        deserialize_i32 visit_i64 as_i64 "int32", deserialize_i64 visit_i64 as_i64 "int",
        deserialize_u8 visit_u64 as_u64 "uint8", deserialize_u16 visit_u64 as_u64 "uint16",
        deserialize_u32 visit_u64 as_u64 "uint32", deserialize_u64 visit_u64 as_u64 "uint64"
    );

    fn deserialize_f64<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, ShapeError> {
        match self.value.as_number().and_then(Number::as_f64) {
            Some(number) => visitor.visit_f64(number),
            None => Err(self.mismatch("float64")),
        }
    }

    fn deserialize_bool<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, ShapeError> {
        match self.value {
            Tree::Bool(on) => visitor.visit_bool(*on),
            _ => Err(self.mismatch("bool")),
        }
    }

    fn deserialize_str<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, ShapeError> {
        match self.value {
            Tree::String(text) => visitor.visit_str(text),
            _ => Err(self.mismatch("string")),
        }
    }

    fn deserialize_string<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, ShapeError> {
        self.deserialize_str(visitor)
    }

    fn deserialize_option<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, ShapeError> {
        if self.value.is_null() { visitor.visit_none() } else { visitor.visit_some(self) }
    }

    fn deserialize_seq<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, ShapeError> {
        match self.value {
            Tree::Array(items) => visitor.visit_seq(Items { items: items.iter(), path: self.path }),
            _ => Err(self.mismatch("[]")),
        }
    }

    fn deserialize_map<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, ShapeError> {
        match self.value {
            Tree::Object(map) => {
                let pairs = map.iter().map(|(key, value)| (&**key, value)).collect::<Vec<_>>().into_iter();
                visitor.visit_map(Pairs { pairs, next: None, path: self.path, fields: false })
            }
            _ => Err(self.mismatch("map")),
        }
    }

    // A function that is never inlined is compiled once for each type, and not again in each crate; see `compiled.rs`.
    #[inline(never)]
    fn deserialize_struct<V: Visitor<'de>>(
        self,
        name: &'static str,
        fields: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value, ShapeError> {
        visitor.visit_map(self.fields(name, fields)?)
    }

    fn deserialize_newtype_struct<V: Visitor<'de>>(
        self,
        _: &'static str,
        visitor: V,
    ) -> Result<V::Value, ShapeError> {
        visitor.visit_newtype_struct(self)
    }

    fn deserialize_ignored_any<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, ShapeError> {
        visitor.visit_unit()
    }

    forward_to_deserialize_any! { i128 u128 f32 char bytes byte_buf unit unit_struct tuple tuple_struct enum identifier }
}

struct Items<'a> {
    items: std::slice::Iter<'a, Tree<'a>>,
    path: Path<'a>,
}

impl<'de> de::SeqAccess<'de> for Items<'_> {
    type Error = ShapeError;

    fn next_element_seed<T: DeserializeSeed<'de>>(
        &mut self,
        seed: T,
    ) -> Result<Option<T::Value>, ShapeError> {
        let Some(value) = self.items.next() else {
            return Ok(None);
        };
        seed.deserialize(Reader { value, path: self.path }).map(Some)
    }
}

struct Pairs<'a> {
    pairs: std::vec::IntoIter<(&'a str, &'a Tree<'a>)>,
    next: Option<(&'a str, &'a Tree<'a>)>,
    path: Path<'a>,
    /// True for struct fields. Map keys do not appear in error paths.
    fields: bool,
}

impl<'de> de::MapAccess<'de> for Pairs<'_> {
    type Error = ShapeError;

    fn next_key_seed<K: DeserializeSeed<'de>>(&mut self, seed: K) -> Result<Option<K::Value>, ShapeError> {
        self.next = self.pairs.next();
        let Some((key, _)) = self.next else {
            return Ok(None);
        };
        seed.deserialize(key.into_deserializer()).map(Some)
    }

    fn next_value_seed<T: DeserializeSeed<'de>>(&mut self, seed: T) -> Result<T::Value, ShapeError> {
        let (name, value) = self.next.take().expect("serde asks for a value only after its key");
        let field = Path { parent: Some(&self.path), name, ..self.path };
        let path = if self.fields { field } else { self.path };
        seed.deserialize(Reader { value, path })
    }
}
