//! The import `json`.

use gotext::budget;

use crate::builtin::{Native, characters, text_of};
use crate::error::{Fault, Result, fail};
use crate::heap::Heap;
use crate::machine::Machine;
use crate::operator::deeper;
use crate::show;
use crate::subject::convert::convert;
use crate::value::Value;

pub(super) static FUNCTIONS: [Native; 3] = [
    Native::new("marshal", 1..=1, marshal),
    Native::new("unmarshal", 1..=1, unmarshal),
    Native::new("valid", 1..=1, |machine, given| Ok(Value::Bool(decode(machine.heap, given[0])?.is_ok()))),
];

fn unmarshal(machine: &mut Machine<'_>, given: &[Value]) -> Result<Value> {
    let decoded = decode(machine.heap, given[0])?;
    let document = decoded.map_err(|error| Fault::new(format_args!("invalid JSON: {error}")))?;
    convert(machine.heap, None, &document).map_err(Fault::new)
}

fn decode(heap: &Heap, text: Value) -> Result<serde_json::Result<serde_json::Value>> {
    let document = characters(heap, text_of(text)?)?;
    budget::room_to_decode(&document)?;
    Ok(serde_json::from_str(&document))
}

fn marshal(machine: &mut Machine<'_>, given: &[Value]) -> Result<Value> {
    let mut out = String::new();
    encode(machine.heap, given[0], &mut out, 0)?;
    machine.heap.new_text(out.as_bytes())
}

/// Items that are undefined are left out.
fn encode(heap: &Heap, value: Value, out: &mut String, depth: usize) -> Result<()> {
    let length = heap.length(value).unwrap_or(0);
    budget::steps(2 + length / 8)?;
    budget::room(2 * out.len() + 12 * length)?;
    match value {
        Value::List(list) => {
            out.push('[');
            for (index, item) in heap.list(list).iter().filter(|item| !item.is_undefined()).enumerate() {
                out.push_str(if index == 0 { "" } else { "," });
                encode(heap, *item, out, deeper(depth)?)?;
            }
            out.push(']');
        }
        Value::Map(map) => {
            out.push('{');
            for (index, (key, item)) in
                heap.map(map).iter().filter(|(_, item)| !item.is_undefined()).enumerate()
            {
                out.push_str(if index == 0 { "" } else { "," });
                let quote = if let Value::Text(_) = key { "" } else { "\"" };
                out.push_str(quote);
                encode(heap, *key, out, depth)?;
                out.push_str(quote);
                out.push(':');
                encode(heap, *item, out, deeper(depth)?)?;
            }
            out.push('}');
        }
        _ => out.push_str(&scalar(heap, value)?),
    }
    Ok(())
}

fn scalar(heap: &Heap, value: Value) -> Result<String> {
    Ok(match value {
        Value::Text(text) => serde_json::Value::from(characters(heap, text)?).to_string(),
        Value::Float(number) if number.is_finite() => gotext::number::printed(number),
        Value::Null | Value::Bool(_) | Value::Int(_) => show::brief(heap, value),
        _ => fail!("JSON cannot hold the value {}", show::brief(heap, value)),
    })
}
