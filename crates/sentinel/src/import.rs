//! The imports, and what their selectors give. `units` and `types` are small enough to be here.

mod collection;
mod json;
mod lists;
mod maps;
pub(crate) mod nomad_var;
mod strings;
pub(crate) mod time;
mod value_set;

use crate::builtin::Native;
use crate::error::Result;
use crate::machine::Machine;
use crate::value::Value;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Import {
    Collection,
    Json,
    Lists,
    Maps,
    NomadVar,
    Strings,
    Time,
    Types,
    Units,
}

pub(crate) const ALL: [(&str, Import); 9] = [
    ("collection", Import::Collection),
    ("collection/lists", Import::Lists),
    ("collection/maps", Import::Maps),
    ("json", Import::Json),
    ("nomad_var", Import::NomadVar),
    ("strings", Import::Strings),
    ("time", Import::Time),
    ("types", Import::Types),
    ("units", Import::Units),
];

const UNITS: [(&str, i64); 6] = [
    ("byte", 1),
    ("kilobyte", 1 << 10),
    ("megabyte", 1 << 20),
    ("gigabyte", 1 << 30),
    ("terabyte", 1 << 40),
    ("petabyte", 1 << 50),
];

static TYPES: [Native; 1] =
    [Native::new("type_of", 1..=1, |machine, given| machine.heap.new_text(given[0].kind().as_bytes()))
        .with_undefined()];

impl Import {
    /// The names of all imports, for a message.
    pub(crate) fn listed() -> String {
        ALL.map(|(name, _)| name).join(", ")
    }

    /// The value of `import.name`. An unknown name is undefined, like a missing field.
    pub(crate) fn member(self, machine: &mut Machine<'_>, name: &[u8]) -> Result<Value> {
        let (functions, constants): (&'static [Native], &[(&str, i64)]) = match self {
            Import::Time if name == b"now" => return time::now(machine),
            Import::Time => (&time::FUNCTIONS, &time::DURATIONS),
            Import::Collection => (&collection::FUNCTIONS, &[]),
            Import::Lists => (&lists::FUNCTIONS, &[]),
            Import::Maps => (&maps::FUNCTIONS, &[]),
            Import::NomadVar => (&nomad_var::FUNCTIONS, &[]),
            Import::Json => (&json::FUNCTIONS, &[]),
            Import::Strings => (&strings::FUNCTIONS, &[]),
            Import::Types => (&TYPES, &[]),
            Import::Units => (&[], &UNITS),
        };
        let function = functions.iter().find(|native| native.name.as_bytes() == name).map(Value::Native);
        let constant =
            || constants.iter().find(|(known, _)| known.as_bytes() == name).map(|(_, n)| Value::Int(*n));
        Ok(function.or_else(constant).unwrap_or(Value::Undefined))
    }
}
