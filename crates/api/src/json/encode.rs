//! Encodes JSON with Go's number formats.

use std::io;

use serde::Serialize;
use serde_json::ser::{CompactFormatter, Formatter, PrettyFormatter, Serializer};

use gotext::number;

/// Wraps a formatter to write floats in one of the formats of [`gotext::number`].
#[derive(Debug, Clone)]
pub struct Numbers<F> {
    inner: F,
    form: fn(f64) -> String,
}

impl<F: Formatter> Numbers<F> {
    /// The format of Nomad's CLI output.
    pub fn printed(inner: F) -> Self {
        Numbers { inner, form: number::printed }
    }

    /// The format of Nomad's API responses.
    pub fn answered(inner: F) -> Self {
        Numbers { inner, form: number::answered }
    }
}

macro_rules! same {
    ($($method:ident ($($name:ident: $ty:ty),*)),+ $(,)?) => {
        $(fn $method<W: ?Sized + io::Write>(&mut self, writer: &mut W $(, $name: $ty)*) -> io::Result<()> {
            self.inner.$method(writer $(, $name)*)
        })+
    };
}

impl<F: Formatter> Formatter for Numbers<F> {
    fn write_f64<W: ?Sized + io::Write>(&mut self, writer: &mut W, value: f64) -> io::Result<()> {
        writer.write_all((self.form)(value).as_bytes())
    }

    same! {
        begin_array(), end_array(), begin_array_value(first: bool), end_array_value(),
        begin_object(), end_object(), begin_object_key(first: bool), end_object_key(),
        begin_object_value(), end_object_value(),
    }
}

/// Encodes a response: compact, or with `pretty` indented by four spaces and followed by a newline.
///
/// # Errors
/// A map has keys that are not strings.
pub fn to_vec<T: Serialize + ?Sized>(value: &T, pretty: bool) -> Result<Vec<u8>, serde_json::Error> {
    let mut bytes = Vec::with_capacity(512);
    to_writer(&mut bytes, value, pretty)?;
    Ok(bytes)
}

/// Like [`to_vec`].
///
/// # Errors
/// The writer fails, or a map has keys that are not strings.
pub fn to_writer<T: Serialize + ?Sized>(
    out: &mut impl io::Write,
    value: &T,
    pretty: bool,
) -> Result<(), serde_json::Error> {
    if pretty {
        let indent = PrettyFormatter::with_indent(b"    ");
        value.serialize(&mut Serializer::with_formatter(&mut *out, Numbers::answered(indent)))?;
        out.write_all(b"\n").map_err(serde_json::Error::io)
    } else {
        value.serialize(&mut Serializer::with_formatter(out, Numbers::answered(CompactFormatter)))
    }
}
