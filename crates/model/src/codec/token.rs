//! MessagePack tokens and decoding errors.

use std::fmt;

use rmp::Marker;

/// A value, or the length of a list or map, whose elements follow.
#[derive(Debug, Clone, Copy, PartialEq)]
pub(super) enum Token<'a> {
    Nil,
    Bool(bool),
    Unsigned(u64),
    Signed(i64),
    Single(f32),
    Double(f64),
    Text(&'a [u8]),
    Bytes(&'a [u8]),
    List(u32),
    Map(u32),
}

#[derive(Debug, PartialEq, thiserror::Error)]
pub(super) enum ReadError {
    #[error("unexpected end of input")]
    Short,
    #[error("expected {wanted}, found {found}")]
    Unexpected { wanted: &'static str, found: &'static str },
    #[error("enum variant is missing its payload")]
    Hollow,
    #[error("{0} unexpected trailing elements")]
    Left(u32),
    #[error("values are nested too deeply")]
    Deep,
    #[error("unsupported MessagePack type")]
    Foreign,
    #[error("string is not valid UTF-8")]
    Text(#[from] std::str::Utf8Error),
    #[error("{0}")]
    Custom(String),
}

impl serde::de::Error for ReadError {
    fn custom<T: fmt::Display>(text: T) -> Self {
        ReadError::Custom(text.to_string())
    }
}

fn take<const N: usize>(from: &mut &[u8]) -> Result<[u8; N], ReadError> {
    let (first, rest) = from.split_first_chunk().ok_or(ReadError::Short)?;
    *from = rest;
    Ok(*first)
}

fn take_bytes<'a>(from: &mut &'a [u8], len: u32) -> Result<&'a [u8], ReadError> {
    let (first, rest) = from.split_at_checked(len as usize).ok_or(ReadError::Short)?;
    *from = rest;
    Ok(first)
}

fn take_u8(from: &mut &[u8]) -> Result<u32, ReadError> {
    take(from).map(|[byte]| byte.into())
}

fn take_u16(from: &mut &[u8]) -> Result<u32, ReadError> {
    take(from).map(|bytes| u16::from_be_bytes(bytes).into())
}

fn take_u32(from: &mut &[u8]) -> Result<u32, ReadError> {
    take(from).map(u32::from_be_bytes)
}

impl<'a> Token<'a> {
    /// Reads the next token and advances `from`.
    pub(super) fn take(from: &mut &'a [u8]) -> Result<Token<'a>, ReadError> {
        let [first] = take(from)?;
        Ok(match Marker::from_u8(first) {
            Marker::Null => Token::Nil,
            Marker::False => Token::Bool(false),
            Marker::True => Token::Bool(true),
            Marker::FixPos(number) => Token::Unsigned(number.into()),
            Marker::U8 => Token::Unsigned(take_u8(from)?.into()),
            Marker::U16 => Token::Unsigned(take_u16(from)?.into()),
            Marker::U32 => Token::Unsigned(take_u32(from)?.into()),
            Marker::U64 => Token::Unsigned(u64::from_be_bytes(take(from)?)),
            Marker::FixNeg(number) => Token::Signed(number.into()),
            Marker::I8 => Token::Signed(i8::from_be_bytes(take(from)?).into()),
            Marker::I16 => Token::Signed(i16::from_be_bytes(take(from)?).into()),
            Marker::I32 => Token::Signed(i32::from_be_bytes(take(from)?).into()),
            Marker::I64 => Token::Signed(i64::from_be_bytes(take(from)?)),
            Marker::F32 => Token::Single(f32::from_be_bytes(take(from)?)),
            Marker::F64 => Token::Double(f64::from_be_bytes(take(from)?)),
            Marker::FixStr(len) => Token::Text(take_bytes(from, len.into())?),
            Marker::Str8 => Token::Text(take_u8(from).and_then(|len| take_bytes(from, len))?),
            Marker::Str16 => Token::Text(take_u16(from).and_then(|len| take_bytes(from, len))?),
            Marker::Str32 => Token::Text(take_u32(from).and_then(|len| take_bytes(from, len))?),
            Marker::Bin8 => Token::Bytes(take_u8(from).and_then(|len| take_bytes(from, len))?),
            Marker::Bin16 => Token::Bytes(take_u16(from).and_then(|len| take_bytes(from, len))?),
            Marker::Bin32 => Token::Bytes(take_u32(from).and_then(|len| take_bytes(from, len))?),
            Marker::FixArray(len) => Token::List(len.into()),
            Marker::Array16 => Token::List(take_u16(from)?),
            Marker::Array32 => Token::List(take_u32(from)?),
            Marker::FixMap(len) => Token::Map(len.into()),
            Marker::Map16 => Token::Map(take_u16(from)?),
            Marker::Map32 => Token::Map(take_u32(from)?),
            _ => return Err(ReadError::Foreign),
        })
    }

    /// The error for finding this token when `wanted` was expected.
    pub(super) fn instead_of(self, wanted: &'static str) -> ReadError {
        let found = match self {
            Token::Nil => "nothing",
            Token::Bool(_) => "true or false",
            Token::Unsigned(_) | Token::Signed(_) => "a whole number",
            Token::Single(_) | Token::Double(_) => "a number",
            Token::Text(_) => "a text",
            Token::Bytes(_) => "bytes",
            Token::List(_) => "a list",
            Token::Map(_) => "a map",
        };
        ReadError::Unexpected { wanted, found }
    }
}
