//! Parses YAML as Go's yaml.v2 does: `yes` and `on` are true.

use std::collections::BTreeMap;

use gotext::budget;
use saphyr_parser::{Event, Parser, ScalarStyle, Tag};

use crate::format;
use crate::limits;
use crate::value::{MapKind, Value};

type Read<T> = Result<T, String>;

/// Reads the first document of a text.
pub(crate) fn read(text: &str) -> Read<Value> {
    Reader::new(text, false)?.document()
}

/// Reads a text in which every scalar is the text that was written. A repeated key and a second document are errors.
pub(crate) fn read_as_written(text: &str) -> Read<Value> {
    let mut reader = Reader::new(text, true)?;
    let document = reader.document()?;
    loop {
        match reader.next()? {
            Event::StreamEnd => return Ok(document),
            Event::DocumentEnd | Event::DocumentStart(_) => {}
            // A last `---` begins an empty document.
            Event::Scalar(text, ..) if matches!(resolve(&text), Value::Nil) => {}
            _ => return Err("it has a second YAML document; give each a file of its own".to_owned()),
        }
    }
}

struct Reader<'t> {
    events: Box<dyn Iterator<Item = Read<Event<'t>>> + 't>,
    /// An alias shares its anchor's value, so it costs nothing until a function descends into it.
    anchors: BTreeMap<usize, Value>,
    as_written: bool,
}

impl<'t> Reader<'t> {
    fn new(text: &'t str, as_written: bool) -> Read<Self> {
        budget::room_to_decode(text)?;
        let events = Parser::new_from_str(text);
        let events = events.map(|event| event.map(|(event, _)| event).map_err(|error| error.to_string()));
        Ok(Reader { events: Box::new(events), anchors: BTreeMap::new(), as_written })
    }

    fn document(&mut self) -> Read<Value> {
        loop {
            match self.next()? {
                Event::StreamStart | Event::Nothing | Event::DocumentStart(_) => {}
                Event::StreamEnd => return Ok(Value::map(BTreeMap::new(), MapKind::Any)),
                first => return self.value(first, 0),
            }
        }
    }

    fn next(&mut self) -> Read<Event<'t>> {
        self.events.next().unwrap_or(Ok(Event::StreamEnd))
    }

    fn value(&mut self, event: Event<'t>, depth: usize) -> Read<Value> {
        limits::visit(depth)?;
        let (value, anchor) = match event {
            Event::Alias(anchor) => (self.anchors.get(&anchor).cloned().ok_or("unknown anchor")?, 0),
            Event::Scalar(text, _, anchor, _) if self.as_written => (Value::text(&*text), anchor),
            Event::Scalar(text, style, anchor, tag) => (scalar(&text, style, tag.as_deref())?, anchor),
            Event::SequenceStart(anchor, _) => {
                let mut items = Vec::new();
                loop {
                    match self.next()? {
                        Event::SequenceEnd => break (Value::list(items), anchor),
                        event => items.push(self.value(event, depth + 1)?),
                    }
                }
            }
            Event::MappingStart(anchor, _) => (self.mapping(depth)?, anchor),
            _ => return Err("did not find expected node content".to_owned()),
        };
        if anchor > 0 {
            self.anchors.insert(anchor, value.clone());
        }
        Ok(value)
    }

    fn mapping(&mut self, depth: usize) -> Read<Value> {
        let mut entries = BTreeMap::new();
        let mut merged = Vec::new();
        loop {
            let event = match self.next()? {
                Event::MappingEnd => break,
                event => event,
            };
            let merges = matches!(&event, Event::Scalar(text, ScalarStyle::Plain, _, None) if text == "<<");
            let key = self.value(event, depth + 1)?;
            let next = self.next()?;
            let value = self.value(next, depth + 1)?;
            match (merges, value) {
                (true, Value::List(list)) => {
                    budget::bytes(size_of_val(list.items.as_slice()) * 2)?;
                    merged.extend(list.items.iter().cloned());
                }
                (true, value) => merged.push(value),
                (false, value) => {
                    if entries.insert(format::shown(&key)?, value).is_some() && self.as_written {
                        return Err(format!("the key {:?} is given twice", format::shown(&key)?));
                    }
                }
            }
        }
        for value in merged {
            let Value::Map(map) = value else {
                return Err("map merge requires map or sequence of maps as the value".to_owned());
            };
            for (key, value) in map.pairs() {
                entries.entry(key).or_insert(value);
            }
        }
        Ok(Value::map(entries, MapKind::Keyed))
    }
}

fn scalar(text: &str, style: ScalarStyle, tag: Option<&Tag>) -> Read<Value> {
    match tag.map(|tag| tag.suffix.as_str()) {
        None if style == ScalarStyle::Plain => Ok(resolve(text)),
        None | Some("str" | "binary") => Ok(Value::text(text)),
        Some("float") => match resolve(text) {
            #[expect(clippy::cast_precision_loss, reason = "the tag asks for it")]
            Value::Int(whole) => Ok(Value::Float(whole as f64)),
            value => Ok(value),
        },
        Some(_) => Ok(resolve(text)),
    }
}

/// Resolves the type of an unquoted scalar.
pub(in crate::function) fn resolve(text: &str) -> Value {
    match text {
        "" | "~" | "null" | "Null" | "NULL" => return Value::Nil,
        "y" | "Y" | "yes" | "Yes" | "YES" | "on" | "On" | "ON" | "true" | "True" | "TRUE" => {
            return Value::Bool(true);
        }
        "n" | "N" | "no" | "No" | "NO" | "off" | "Off" | "OFF" | "false" | "False" | "FALSE" => {
            return Value::Bool(false);
        }
        ".inf" | ".Inf" | ".INF" | "+.inf" => return Value::Float(f64::INFINITY),
        "-.inf" | "-.Inf" | "-.INF" => return Value::Float(f64::NEG_INFINITY),
        ".nan" | ".NaN" | ".NAN" => return Value::Float(f64::NAN),
        _ => {}
    }
    let plain = text.replace('_', "");
    let (sign, digits) = match plain.strip_prefix('-') {
        Some(digits) => (-1, digits),
        None => (1, plain.strip_prefix('+').unwrap_or(&plain)),
    };
    if !digits.starts_with(|first: char| first == '.' || first.is_ascii_digit()) {
        return Value::text(text);
    }
    let based = [("0x", 16), ("0b", 2), ("0o", 8), ("0", 8), ("", 10)];
    let whole = based.into_iter().find_map(|(prefix, base)| {
        i64::from_str_radix(digits.strip_prefix(prefix).filter(|rest| !rest.starts_with(['+', '-']))?, base)
            .ok()
    });
    match (whole, plain.parse::<f64>()) {
        (Some(whole), _) => Value::Int(sign * whole),
        (None, Ok(size)) => Value::Float(size),
        _ => Value::text(text),
    }
}
