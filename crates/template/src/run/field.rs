//! Fields and methods of a value.

use gotext::budget::{self, Reading};
use sorting::Inserted;

use super::{At, Ran, Run};
use crate::function::variable::{PARENT, TIME, format_time, parent};
use crate::function::{self, scratch};
use crate::syntax::Word;
use crate::value::{MapKind, Value};

/// A method's inputs: dot, its arguments and the piped value.
type Arguments<'a, 't> = (&'a Value, &'t [Word], Option<Value>);

impl<'t> Run<'t, '_> {
    pub(super) fn fields(
        &mut self,
        receiver: Value,
        names: &'t [String],
        word: &'t Word,
        arguments: Arguments<'_, 't>,
    ) -> Ran<Value> {
        let Some((last, before)) = names.split_last() else {
            return Ok(receiver);
        };
        let mut value = receiver;
        for name in before {
            value = self.field(&value, name, false)?;
        }
        if let Some(method) = method(&value, last) {
            return self.method(method, &value, last, word, arguments);
        }
        self.field(&value, last, !arguments.1.is_empty() || arguments.2.is_some())
    }

    fn method(
        &mut self,
        method: Method,
        receiver: &Value,
        name: &str,
        word: &'t Word,
        (dot, rest, piped): Arguments<'_, 't>,
    ) -> Ran<Value> {
        let mut given = self.arguments(rest.len() + 1)?;
        for word in rest {
            given.push(self.value(word, dot)?);
        }
        given.extend(piped);
        self.at = At::Word(word);
        function::call(Reading::Light, &given, || method(receiver, name, &given, &mut self.context.scratch))
            .or_else(|problem| self.fail(format!("error calling {name}: {problem}")))
    }

    fn field(&self, receiver: &Value, name: &str, has_arguments: bool) -> Ran<Value> {
        self.step(1)?;
        let found = match receiver {
            Value::Missing if self.strict => {
                return self.fail(format!("nil data; no entry for key {}", gotext::quote(name)));
            }
            Value::Missing => return Ok(Value::Missing),
            Value::Nil => return self.fail(format!("nil pointer evaluating interface {{}}.{name}")),
            Value::Record(record) if record.of == PARENT && name == "Metadata" => {
                record.get("Items").and_then(|items| variable(&items, name))
            }
            Value::Record(record) => record.get(name),
            Value::Map(map) => match (&map.kind, map.get(name)) {
                (MapKind::Variable(_), item) => match variable(receiver, name).or(item) {
                    Some(value) => Some(value),
                    None => Some(self.lacking(name, Value::text(""))?),
                },
                (_, Some(value)) => Some(value),
                (MapKind::Object(_), None) => None,
                (MapKind::Texts, None) => Some(self.lacking(name, Value::text(""))?),
                (MapKind::Any | MapKind::Keyed, None) => Some(self.lacking(name, Value::Missing)?),
            },
            _ => None,
        };
        match found {
            Some(_) if has_arguments => self.fail(format!("{name} is not a method but has arguments")),
            Some(value) => Ok(value),
            None => self.fail(format!("can't evaluate field {name}{}", kind(receiver))),
        }
    }

    /// Handles a missing map key.
    fn lacking(&self, name: &str, value: Value) -> Ran<Value> {
        if self.strict {
            return self.fail(format!("map has no entry for key {}", gotext::quote(name)));
        }
        Ok(value)
    }
}

/// The type of a value for a message, if it has a name.
fn kind(value: &Value) -> String {
    match value.type_name().as_str() {
        "" => String::new(),
        "[]" => " in a list".to_owned(),
        "<nil>" => " of nothing".to_owned(),
        name => format!(" in type {name}"),
    }
}

type Method = fn(&Value, &str, &[Value], &mut scratch::Notes) -> Result<Value, String>;

fn method(receiver: &Value, name: &str) -> Option<Method> {
    match receiver {
        Value::Scratch => Some(|_, name, given, notes| scratch::call(name, given, notes)),
        Value::Record(record) if record.of == TIME && name == "Format" => {
            Some(|time, _, given, _| format_time(time, given))
        }
        Value::List(_) if name == "Contains" => Some(|list, _, given, _| {
            let (Value::List(list), [wanted]) = (list, given) else {
                return Err(format!("wrong number of args: want 1 got {}", given.len()));
            };
            budget::steps(list.items.len() / 4)?;
            let wanted = wanted.as_text();
            Ok(Value::Bool(list.items.iter().any(|item| item.as_text() == wanted)))
        }),
        _ => None,
    }
}

/// Looks up a variable's metadata. Like a Go method, it takes precedence over an item of the same name.
fn variable(items: &Value, name: &str) -> Option<Value> {
    let Value::Map(map) = items else {
        return None;
    };
    let MapKind::Variable(about) = &map.kind else {
        return None;
    };
    match name {
        "Metadata" => Some(Value::Record(about.clone())),
        "Parent" => Some(parent(about, items.clone())),
        "ItemsMap" => {
            let plain = |(key, item): (String, Value)| (key, item.as_text().map_or(Value::Nil, Value::Text));
            Some(Value::map(map.pairs().into_iter().map(plain).inserted(), MapKind::Any))
        }
        "Keys" => Some(Value::texts(map.pairs().into_iter().map(|(key, _)| key))),
        "Values" => Some(Value::texts(map.pairs().into_iter().filter_map(|(_, item)| item.as_text()))),
        "Tuples" => {
            let tuple = |(key, item): (String, Value)| {
                let value = item.as_text().map_or(Value::Nil, Value::Text);
                Value::record("struct { K string; V string }", vec![("K", Value::text(key)), ("V", value)])
            };
            Some(Value::list(map.pairs().into_iter().map(tuple).collect()))
        }
        _ => None,
    }
}
