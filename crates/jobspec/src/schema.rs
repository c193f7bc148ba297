//! The job specification as data: its attributes and blocks, and their API names.
//!
//! `docs/reference/job-files.md` takes the meaning of a key from the comment on its field in the API. Only a key
//! that has no such field, or means something else, says so here with `about`.

pub(crate) mod connect;
pub(crate) mod gateway;
pub(crate) mod group;
pub(crate) mod job;
pub(crate) mod keys;
pub(crate) mod network;
pub(crate) mod outline;
pub(crate) mod service;
pub(crate) mod task;

use serde_json::{Map, Value as Json};

/// One kind of block.
pub(crate) struct Schema {
    pub(crate) attributes: &'static [Attribute],
    pub(crate) blocks: &'static [Sub],
    pub(crate) labels: &'static [Label],
    /// Members that no attribute sets.
    pub(crate) constants: &'static [(&'static str, Constant)],
    /// Post-processes the decoded object.
    pub(crate) finish: fn(&mut Map<String, Json>),
}

pub(crate) const EMPTY: Schema =
    Schema { attributes: &[], blocks: &[], labels: &[], constants: &[], finish: nothing };

pub(crate) fn nothing(_: &mut Map<String, Json>) {}

pub(crate) struct Attribute {
    pub(crate) name: &'static str,
    pub(crate) json: &'static str,
    pub(crate) kind: Kind,
    /// If set, an omitted or null attribute becomes null. Otherwise it becomes empty, zero or false.
    pub(crate) null: bool,
    pub(crate) required: bool,
    /// Nomad does not have it, so the JSON has it only if the file sets it.
    pub(crate) extension: bool,
    /// What the key means, if its field in the API does not say it.
    pub(crate) about: &'static str,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Kind {
    Text,
    Flag,
    /// A signed integer with this many bits.
    Signed(u32),
    /// An unsigned integer with this many bits.
    Unsigned(u32),
    /// A text such as `1m30s` or a number of nanoseconds.
    Duration,
    Texts,
    /// A list of numbers of 16 bits.
    Ports,
    TextMap,
}

pub(crate) struct Label {
    /// The name in diagnostics; may be empty.
    pub(crate) name: &'static str,
    pub(crate) json: &'static str,
}

#[derive(Clone, Copy)]
pub(crate) enum Constant {
    Null,
    Zero,
    False,
    Empty,
}

/// A nested block.
pub(crate) struct Sub {
    pub(crate) name: &'static str,
    pub(crate) json: &'static str,
    pub(crate) form: Form,
    /// Nomad does not have it, so the JSON has it only if the file does.
    pub(crate) extension: bool,
    /// What the block means, if its field in the API does not say it.
    pub(crate) about: &'static str,
}

#[derive(Clone, Copy)]
pub(crate) enum Form {
    /// At most one.
    One(&'static Schema),
    /// At most one. If there are several, the last wins. Errors inside it are not reported.
    Lenient(&'static Schema),
    /// At most one, with the error wording of a different Nomad decoder.
    Single(&'static Schema),
    Many(&'static Schema),
    /// Any number, keyed by label.
    Keyed(&'static Schema),
    /// A map of strings, written as a block.
    TextMap,
    /// A map of strings, written as a block or an attribute.
    TextMapOrAttribute,
    /// A map of string lists, written as a block.
    TextsMap,
    /// Arbitrary content.
    Free,
    Constraint,
    Affinity,
    /// The scaling policy of a group.
    GroupScaling,
    /// The scaling policies of a task.
    TaskScaling,
}

pub(crate) const fn attribute(name: &'static str, json: &'static str, kind: Kind) -> Attribute {
    Attribute { name, json, kind, null: false, required: false, extension: false, about: "" }
}

impl Attribute {
    pub(crate) const fn null(self) -> Self {
        Self { null: true, ..self }
    }

    pub(crate) const fn required(self) -> Self {
        Self { required: true, ..self }
    }

    pub(crate) const fn extension(self) -> Self {
        Self { extension: true, ..self }
    }

    pub(crate) const fn about(self, about: &'static str) -> Self {
        Self { about, ..self }
    }
}

impl Sub {
    pub(crate) const fn extension(self) -> Self {
        Self { extension: true, ..self }
    }

    pub(crate) const fn about(self, about: &'static str) -> Self {
        Self { about, ..self }
    }
}

pub(crate) const fn text(name: &'static str, json: &'static str) -> Attribute {
    attribute(name, json, Kind::Text)
}

pub(crate) const fn flag(name: &'static str, json: &'static str) -> Attribute {
    attribute(name, json, Kind::Flag)
}

pub(crate) const fn int(name: &'static str, json: &'static str) -> Attribute {
    attribute(name, json, Kind::Signed(64))
}

pub(crate) const fn unsigned(name: &'static str, json: &'static str, bits: u32) -> Attribute {
    attribute(name, json, Kind::Unsigned(bits))
}

pub(crate) const fn duration(name: &'static str, json: &'static str) -> Attribute {
    attribute(name, json, Kind::Duration)
}

pub(crate) const fn texts(name: &'static str, json: &'static str) -> Attribute {
    attribute(name, json, Kind::Texts).null()
}

pub(crate) const fn sub(name: &'static str, json: &'static str, form: Form) -> Sub {
    Sub { name, json, form, extension: false, about: "" }
}
