//! The types that a field of `flags!` can have, and how each is read from a command line.

use super::go_flags::Line;
use super::go_value::{GoError, Value};
use super::table::{Flag, Flags, Role, Shape};

/// The type of a field.
pub trait Field {
    const SHAPE: Shape;

    /// Cannot fail, because the parser has checked the line against [`Field::SHAPE`].
    fn read(row: &Flag, reader: &mut Reader<'_>) -> Self;
}

/// Fills the fields of one command from its line.
pub struct Reader<'a> {
    pub(super) line: &'a Line,
    /// The arguments that no field has taken yet.
    arguments: std::slice::Iter<'a, String>,
}

impl<'a> Reader<'a> {
    pub(super) fn new(line: &'a Line) -> Reader<'a> {
        Reader { line, arguments: line.arguments.iter() }
    }

    /// Reads the field of the next row.
    pub fn field<F: Field>(&mut self, rows: &mut std::slice::Iter<'_, Flag>) -> F {
        F::read(rows.next().expect("the table has a row for each field"), self)
    }

    fn one(&mut self, row: &Flag) -> Option<&'a str> {
        match row.role {
            Role::Argument => self.arguments.next().map(String::as_str),
            Role::Listed | Role::Hidden => self.line.values(&row.name()).pop(),
        }
    }

    fn all(&mut self, row: &Flag) -> Vec<&'a str> {
        match row.role {
            Role::Argument => self.arguments.by_ref().map(String::as_str).collect(),
            Role::Listed | Role::Hidden => self.line.values(&row.name()),
        }
    }
}

impl Field for bool {
    const SHAPE: Shape = Shape::Switch;

    fn read(row: &Flag, reader: &mut Reader<'_>) -> bool {
        reader.one(row) == Some("true")
    }
}

/// A switch whose default is decided elsewhere.
impl Field for Option<bool> {
    const SHAPE: Shape = Shape::Switch;

    fn read(row: &Flag, reader: &mut Reader<'_>) -> Option<bool> {
        reader.one(row).map(|text| text == "true")
    }
}

impl Field for String {
    const SHAPE: Shape = Shape::Required;

    fn read(row: &Flag, reader: &mut Reader<'_>) -> String {
        reader.one(row).unwrap_or_default().to_owned()
    }
}

impl<V: Value> Field for Option<V> {
    const SHAPE: Shape = Shape::Optional(check::<V>);

    fn read(row: &Flag, reader: &mut Reader<'_>) -> Option<V> {
        V::parse(reader.one(row)?).ok()
    }
}

impl<V: Value> Field for Vec<V> {
    const SHAPE: Shape = Shape::Repeated(check::<V>);

    fn read(row: &Flag, reader: &mut Reader<'_>) -> Vec<V> {
        reader.all(row).into_iter().filter_map(|text| V::parse(text).ok()).collect()
    }
}

impl<G: Flags> Field for G {
    const SHAPE: Shape = Shape::Group(G::TABLE);

    fn read(_row: &Flag, reader: &mut Reader<'_>) -> G {
        <G as Flags>::read(reader)
    }
}

fn check<V: Value>(text: &str) -> Result<(), GoError> {
    V::parse(text).map(drop)
}
