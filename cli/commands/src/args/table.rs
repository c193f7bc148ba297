//! The table of a command's flags and arguments. The parser, the help text and completion all read it.

use super::field::{Field, Reader};
use super::go_value::GoError;

/// Declares a struct whose fields are a command's flags and arguments.
///
/// A field is a flag with the field's name, where `_` becomes `-`, and its doc comment is the flag's help text. The
/// methods of [`Flag`] after `=` say what differs from that. A field whose type was declared in this way brings all the
/// flags of that type. The field of a flag that is accepted without an effect begins with `_`.
///
/// ```text
/// flags! {
///     struct JobStop {
///         general: General,
///         /// Priority of the evaluation
///         eval_priority: Option<i32> = value("priority"),
///         jobs: Vec<String> = argument(),
///     }
/// }
/// ```
#[macro_export]
macro_rules! flags {
    (
        $(#[$attribute:meta])*
        $visibility:vis struct $name:ident {
            $(
                $(#[doc = $help:literal])*
                $field_visibility:vis $field:ident: $kind:ty $(= $($method:ident($($word:literal)?)).+)?,
            )*
        }
    ) => {
        $(#[$attribute])*
        $visibility struct $name {
            $($(#[doc = $help])* $field_visibility $field: $kind,)*
        }

        impl $crate::args::Flags for $name {
            const TABLE: &'static [$crate::args::Flag] = &[$(
                $crate::args::Flag::of::<$kind>(stringify!($field), concat!($($help),*))$($(.$method($($word)?))+)?,
            )*];

            fn read(_reader: &mut $crate::args::Reader<'_>) -> Self {
                let mut _rows = Self::TABLE.iter();
                $name { $($field: _reader.field(&mut _rows),)* }
            }
        }
    };
}

/// A struct that [`flags!`] has declared.
pub trait Flags: Sized {
    /// One row for each field, in the order of the fields.
    const TABLE: &'static [Flag];

    fn read(reader: &mut Reader<'_>) -> Self;
}

/// One row of a table: a flag, a positional argument, or a group of rows.
#[derive(Debug, Clone, Copy)]
pub struct Flag {
    name: &'static str,
    help: &'static str,
    pub(crate) placeholder: &'static str,
    pub(crate) role: Role,
    pub(crate) shape: Shape,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Role {
    Listed,
    Hidden,
    Argument,
}

/// What the type of a field allows on the command line.
#[derive(Debug, Clone, Copy)]
pub enum Shape {
    /// A boolean, which takes a value only after `=`.
    Switch,
    /// One value that must be given.
    Required,
    /// At most one value. Of a repeated flag, the last one counts.
    Optional(Check),
    /// Any number of values.
    Repeated(Check),
    Group(&'static [Flag]),
}

/// Says why a text is no value of a field's type.
pub(super) type Check = fn(&str) -> Result<(), GoError>;

impl Flag {
    /// The row of a field of type `F`.
    pub const fn of<F: Field>(name: &'static str, help: &'static str) -> Flag {
        Flag { name, help, placeholder: "", role: Role::Listed, shape: F::SHAPE }
    }

    /// Sets what the help text shows for the value, as in `-address=<addr>`.
    pub const fn value(self, placeholder: &'static str) -> Flag {
        Flag { placeholder, ..self }
    }

    /// Gives the flag a name that the field cannot have, such as `type`.
    pub const fn named(self, name: &'static str) -> Flag {
        Flag { name, ..self }
    }

    /// Leaves the flag out of the help text and of completion.
    pub const fn hidden(self) -> Flag {
        Flag { role: Role::Hidden, ..self }
    }

    /// Makes the field the next positional argument, or all the remaining ones if it is a list.
    pub const fn argument(self) -> Flag {
        Flag { role: Role::Argument, ..self }
    }

    /// The name as users type it, without the dash.
    pub fn name(&self) -> String {
        self.name.trim_start_matches('_').replace('_', "-")
    }

    /// The help text, as one line without a final full stop.
    pub fn help(&self) -> &'static str {
        self.help.trim().trim_end_matches('.')
    }

    pub(crate) fn is_switch(&self) -> bool {
        matches!(self.shape, Shape::Switch)
    }
}

/// The rows of a table, with each group replaced by its own rows.
pub(crate) fn rows(table: &'static [Flag]) -> Vec<&'static Flag> {
    let expanded = |row: &'static Flag| match row.shape {
        Shape::Group(inner) => rows(inner),
        _ => vec![row],
    };
    table.iter().flat_map(expanded).collect()
}

/// The flag of that name, hidden or not.
pub(crate) fn find(table: &'static [Flag], name: &str) -> Option<&'static Flag> {
    rows(table).into_iter().find(|row| row.role != Role::Argument && row.name() == name)
}
