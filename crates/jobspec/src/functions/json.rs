//! JSON functions, with Nomad's error messages and output format.

use std::collections::BTreeMap;

use super::{CallResult, Failure, text};
use crate::limits::MAX_VALUE_DEPTH;
use crate::number::Number;
use crate::options::Options;
use crate::syntax::json::unicode_escape;
use crate::value::Value;
use gotext::quote_letter;

pub(super) fn jsonencode(values: &[Value], _: &Options<'_>) -> CallResult {
    if values.first().is_some_and(has_infinity) {
        return Err(Failure::Call("cannot serialize infinity as JSON".to_owned()));
    }
    let mut encoded = String::new();
    values.first().into_iter().for_each(|value| write(value, &mut encoded));
    Ok(Value::text(&encoded))
}

fn has_infinity(value: &Value) -> bool {
    match value {
        Value::Number(number) => number.is_infinite(),
        other => {
            let items = other.elements().unwrap_or_default().iter();
            items.chain(other.entries().into_iter().flat_map(|entries| entries.values())).any(has_infinity)
        }
    }
}

/// Writes compact JSON.
pub(crate) fn write(value: &Value, out: &mut String) {
    match value {
        Value::Null(_) | Value::Unknown => out.push_str("null"),
        Value::Bool(flag) => out.push_str(if *flag { "true" } else { "false" }),
        Value::Number(number) => out.push_str(&number.text()),
        Value::String(text) => write_text(text, out),
        Value::List(inner) | Value::Set(inner) | Value::Tuple(inner) => {
            out.push('[');
            for (index, item) in inner.items.iter().enumerate() {
                if index > 0 {
                    out.push(',');
                }
                write(item, out);
            }
            out.push(']');
        }
        Value::Map(inner) | Value::Object(inner) => {
            out.push('{');
            for (index, (name, item)) in inner.items.iter().enumerate() {
                if index > 0 {
                    out.push(',');
                }
                write_text(name, out);
                out.push(':');
                write(item, out);
            }
            out.push('}');
        }
    }
}

fn write_text(text: &str, out: &mut String) {
    out.push('"');
    for letter in text.chars() {
        match letter {
            '"' => out.push_str("\\\""),
            '\\' => out.push_str("\\\\"),
            '\n' => out.push_str("\\n"),
            '\r' => out.push_str("\\r"),
            '\t' => out.push_str("\\t"),
            '\u{8}' => out.push_str("\\b"),
            '\u{c}' => out.push_str("\\f"),
            '<' | '>' | '&' | '\u{2028}' | '\u{2029}' | '\0'..='\u{1f}' => {
                out.push_str(&format!("\\u{:04x}", u32::from(letter)));
            }
            other => out.push(other),
        }
    }
    out.push('"');
}

/// A JSON parser.
struct Reader<'t> {
    text: &'t str,
    at: usize,
    depth: usize,
}

type Read<T> = Result<T, String>;

pub(super) fn jsondecode(values: &[Value], _: &Options<'_>) -> CallResult {
    let mut reader = Reader { text: text(values, 0), at: 0, depth: 0 };
    let value = reader.value().map_err(Failure::Call)?;
    match reader.peek() {
        // Nomad ignores an extra closing bracket.
        None | Some(']' | '}') => Ok(value),
        Some(_) => Err(Failure::Call("extraneous data after JSON object".to_owned())),
    }
}

impl Reader<'_> {
    fn rest(&self) -> &str {
        self.text.get(self.at..).unwrap_or_default()
    }

    /// The next non-whitespace character.
    fn peek(&mut self) -> Option<char> {
        let rest = self.rest();
        self.at += rest.len() - rest.trim_start_matches([' ', '\t', '\r', '\n']).len();
        self.rest().chars().next()
    }

    /// The error for the next byte. Like Nomad, it shows only the first byte of a multi-byte character.
    fn unexpected(&self, context: &str) -> String {
        match self.rest().bytes().next() {
            Some(byte) => format!("invalid character {}{context}", quote_letter(char::from(byte))),
            None => "unexpected EOF".to_owned(),
        }
    }

    fn value(&mut self) -> Read<Value> {
        let Some(next) = self.peek() else { return Err("EOF".to_owned()) };
        match next {
            '{' => self.nested(Self::object),
            '[' => self.nested(Self::array),
            '"' => self.string().map(|text| Value::text(&text)),
            '-' | '0'..='9' => self.number(),
            't' => self.word("true", Value::Bool(true)),
            'f' => self.word("false", Value::Bool(false)),
            'n' => self.word("null", Value::null()),
            _ => Err(self.unexpected(" looking for beginning of value")),
        }
    }

    fn nested(&mut self, inner: impl FnOnce(&mut Self) -> Read<Value>) -> Read<Value> {
        self.depth += 1;
        if self.depth > MAX_VALUE_DEPTH {
            return Err("exceeded max depth".to_owned());
        }
        let value = inner(self)?;
        self.depth -= 1;
        Ok(value)
    }

    fn word(&mut self, word: &str, value: Value) -> Read<Value> {
        for want in word.chars() {
            if !self.rest().starts_with(want) {
                return Err(self.unexpected(&format!(" in literal {word} (expecting '{want}')")));
            }
            self.at += 1;
        }
        Ok(value)
    }

    fn digits(&mut self, context: &str) -> Read<()> {
        let count = self.rest().bytes().take_while(u8::is_ascii_digit).count();
        self.at += count;
        if count > 0 { Ok(()) } else { Err(self.unexpected(context)) }
    }

    fn skip(&mut self, letters: &[char]) -> bool {
        let found = self.rest().starts_with(letters);
        self.at += usize::from(found);
        found
    }

    fn number(&mut self) -> Read<Value> {
        let start = self.at;
        self.skip(&['-']);
        // No digits may follow a leading zero.
        if !self.skip(&['0']) {
            self.digits(" in numeric literal")?;
        }
        if self.skip(&['.']) {
            self.digits(" after decimal point in numeric literal")?;
        }
        if self.skip(&['e', 'E']) {
            self.skip(&['+', '-']);
            self.digits(" in exponent of numeric literal")?;
        }
        let text = self.text.get(start..self.at).unwrap_or_default();
        Number::parse(text).map(Value::Number).ok_or_else(|| "invalid number".to_owned())
    }

    fn string(&mut self) -> Read<String> {
        self.at += 1;
        let mut decoded = String::new();
        loop {
            let Some(next) = self.rest().chars().next() else { return Err("unexpected EOF".to_owned()) };
            match next {
                '"' => {
                    self.at += 1;
                    return Ok(decoded);
                }
                '\\' => {
                    self.at += 1;
                    decoded.push(self.escape()?);
                }
                '\0'..='\u{1f}' => return Err(self.unexpected(" in string literal")),
                other => {
                    self.at += other.len_utf8();
                    decoded.push(other);
                }
            }
        }
    }

    /// Parses the escape after a backslash.
    fn escape(&mut self) -> Read<char> {
        let letter = match self.rest().chars().next() {
            Some(letter @ ('"' | '\\' | '/')) => letter,
            Some('b') => '\u{8}',
            Some('f') => '\u{c}',
            Some('n') => '\n',
            Some('r') => '\r',
            Some('t') => '\t',
            Some('u') => return self.code_point(),
            _ => return Err(self.unexpected(" in string escape code")),
        };
        self.at += 1;
        Ok(letter)
    }

    /// Parses a `\u` escape. The error names the first non-digit.
    fn code_point(&mut self) -> Read<char> {
        let escape = unicode_escape(self.text.get(self.at - 1..).unwrap_or_default());
        let (letter, length) = escape.map_err(|digits| {
            self.at += 1 + digits;
            self.unexpected(" in \\u hexadecimal character escape")
        })?;
        self.at += length - 1;
        Ok(letter)
    }

    fn array(&mut self) -> Read<Value> {
        self.at += 1;
        let mut items = Vec::new();
        if self.peek() == Some(']') {
            self.at += 1;
            return Ok(Value::tuple(items));
        }
        loop {
            items.push(self.value()?);
            match self.peek() {
                Some(',') => self.at += 1,
                Some(']') => break,
                None => return Err("EOF".to_owned()),
                Some(_) => return Err(self.unexpected(" after array element")),
            }
        }
        self.at += 1;
        Ok(Value::tuple(items))
    }

    fn object(&mut self) -> Read<Value> {
        self.at += 1;
        let mut items = BTreeMap::new();
        if self.peek() == Some('}') {
            self.at += 1;
            return Ok(Value::object(items));
        }
        loop {
            match self.peek() {
                Some('"') => {}
                None => return Err("EOF".to_owned()),
                // Nomad adds context only after a comma.
                Some(_) if items.is_empty() => return Err(self.unexpected("")),
                Some(_) => return Err(self.unexpected(" looking for beginning of object key string")),
            }
            let name = self.string()?;
            match self.peek() {
                Some(':') => self.at += 1,
                None => return Err("EOF".to_owned()),
                Some(_) => return Err(self.unexpected(" after object key")),
            }
            items.insert(name, self.value()?);
            match self.peek() {
                Some(',') => self.at += 1,
                Some('}') => break,
                None => return Err("EOF".to_owned()),
                Some(_) => return Err(self.unexpected(" after object key:value pair")),
            }
        }
        self.at += 1;
        Ok(Value::object(items))
    }
}
