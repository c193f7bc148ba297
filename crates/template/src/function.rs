//! The functions of templates: Go's own, those that consul-template adds, and sprig's.
//!
//! [`call`] charges the budget for a function's arguments, and values and buffers count themselves. A function asks the
//! budget itself only if its time or its scratch memory can grow faster than its arguments.

mod address;
mod builtin;
mod collection;
mod compare;
mod consul;
mod consul_record;
pub(crate) mod dependency;
mod encode;
mod environment;
mod escape;
pub(crate) mod extra_file;
mod key;
mod math;
mod mesh;
mod node;
pub(crate) mod parse;
mod reading;
pub(crate) mod refused;
mod routes;
pub(crate) mod scratch;
mod service;
mod spew;
mod sprig;
mod text;
mod time;
pub(crate) mod variable;
mod vault;
mod write;

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;
use std::sync::LazyLock;

use gotext::budget::{self, Reading};
use gotext::regexp::Pattern;
use sorting::Inserted;

use crate::limits;
use crate::source::{Query, Source};
use crate::value::{Map, Text, Value};

/// A function's result or error message.
pub(crate) type Outcome = Result<Value, String>;

/// A parameter type.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Kind {
    Any,
    Text,
    Int,
    Bool,
    /// A list of strings.
    Texts,
    List,
    Map,
}

#[derive(Debug)]
pub(crate) struct Function {
    name: &'static str,
    /// Required parameters.
    pub(crate) fixed: &'static [Kind],
    /// The variadic parameter, if any.
    pub(crate) more: Option<Kind>,
    pub(crate) run: fn(&[Value], &mut RenderContext<'_>) -> Outcome,
}

/// The state that functions share during one render.
pub(crate) struct RenderContext<'w> {
    /// None for templates of the command line, which know only Go's own functions.
    pub(crate) source: Option<&'w dyn Source>,
    pub(crate) namespace: &'w str,
    pub(crate) region: &'w str,
    pub(crate) denied: &'w [String],
    pub(crate) asked: BTreeSet<Query>,
    pub(crate) remotes: BTreeSet<crate::Remote>,
    /// Missing dependencies, under consul-template's names.
    pub(crate) missing: BTreeSet<String>,
    /// Variable values, which are redacted from error messages.
    pub(crate) secrets: BTreeSet<String>,
    pub(crate) files: Vec<extra_file::ExtraFile>,
    pub(crate) scratch: scratch::Notes,
    /// Patterns that were compiled, and whether searches use them directly or a cold copy.
    pub(crate) patterns: BTreeMap<String, (Rc<Pattern>, bool)>,
}

/// `run/call.rs` carries this one out, because it needs the template's definitions.
const INTERPRETED: &[Function] =
    &[variadic(EXECUTE_TEMPLATE, &[Kind::Text], Kind::Any, |_, _| Err("no template is running".to_owned()))];
pub(crate) const EXECUTE_TEMPLATE: &str = "executeTemplate";

/// Go's built-in functions.
const GO: [&[Function]; 3] = [builtin::TABLE, compare::TABLE, escape::TABLE];

pub(crate) static FUNCTIONS: LazyLock<BTreeMap<&'static str, (&'static Function, Reading)>> =
    LazyLock::new(|| {
        let tables: [&'static [Function]; 21] = [
            address::TABLE,
            collection::TABLE,
            encode::TABLE,
            environment::TABLE,
            extra_file::TABLE,
            INTERPRETED,
            key::TABLE,
            math::TABLE,
            node::TABLE,
            mesh::TABLE,
            routes::TABLE,
            parse::TABLE,
            refused::TABLE,
            scratch::TABLE,
            service::TABLE,
            spew::TABLE,
            text::TABLE,
            time::TABLE,
            variable::TABLE,
            vault::TABLE,
            write::TABLE,
        ];
        let all = tables.into_iter().chain(GO).chain(sprig::tables()).flatten();
        all.map(|function| (function.name, (function, reading::of(function.name)))).inserted()
    });

pub(crate) fn find(name: &str) -> Option<(&'static Function, Reading)> {
    FUNCTIONS.get(name).copied()
}

/// Runs a function or method if the budget allows for its arguments. A result that was cut short is an error.
pub(crate) fn call(reading: Reading, given: &[Value], run: impl FnOnce() -> Outcome) -> Outcome {
    reading::admit(reading, given)?;
    let outcome = run();
    budget::check()?;
    outcome
}

/// Whether Go itself has a function of this name.
pub(crate) fn is_builtin(name: &str) -> bool {
    GO.into_iter().flatten().any(|known| known.name == name)
}

/// Declares a function with fixed parameters.
const fn function(
    name: &'static str,
    fixed: &'static [Kind],
    run: fn(&[Value], &mut RenderContext<'_>) -> Outcome,
) -> Function {
    Function { name, fixed, more: None, run }
}

/// Declares a variadic function.
const fn variadic(
    name: &'static str,
    fixed: &'static [Kind],
    more: Kind,
    run: fn(&[Value], &mut RenderContext<'_>) -> Outcome,
) -> Function {
    Function { name, fixed, more: Some(more), run }
}

impl Function {
    /// The error for a call with so many arguments, if there is one.
    pub(crate) fn wrong_count(&self, count: usize) -> Option<String> {
        let (name, want, least) =
            (self.name, self.fixed.len(), if self.more.is_some() { "at least " } else { "" });
        (count < want || (count > want && self.more.is_none()))
            .then(|| format!("wrong number of args for {name}: want {least}{want} got {count}"))
    }

    /// The type of the parameter at this position.
    pub(crate) fn kind(&self, at: usize) -> Kind {
        self.fixed.get(at).copied().or(self.more).unwrap_or(Kind::Any)
    }
}

impl Kind {
    /// The name of the type in Go.
    pub(crate) fn name(self) -> &'static str {
        match self {
            Self::Any => "interface {}",
            Self::Text => "string",
            Self::Int => "int",
            Self::Bool => "bool",
            Self::Texts => "[]string",
            Self::List => "[]interface {}",
            Self::Map => "map[string]interface {}",
        }
    }

    /// Whether the value matches this type. Integers of any width are accepted.
    pub(crate) fn takes(self, value: &Value) -> bool {
        match self {
            Self::Any => true,
            Self::Text => value.peek_text().is_some(),
            Self::Int => value.as_whole().is_some(),
            Self::Bool => matches!(value, Value::Bool(_)),
            Self::Texts => match value {
                Value::List(list) => list.items.iter().all(|item| item.peek_text().is_some()),
                _ => false,
            },
            Self::List => matches!(value, Value::List(_)),
            Self::Map => matches!(value, Value::Map(_)),
        }
    }
}

// Reads an argument whose type is already checked. A mismatch yields an empty value.

fn text(given: &[Value], at: usize) -> Text {
    given.get(at).and_then(Value::as_text).unwrap_or_else(|| "".into())
}

fn string(given: &[Value], at: usize) -> String {
    given.get(at).and_then(Value::peek_text).map(|text| text.chars().into_owned()).unwrap_or_default()
}

fn whole(given: &[Value], at: usize) -> i64 {
    given.get(at).and_then(Value::as_whole).unwrap_or_default()
}

fn items(value: &Value) -> &[Value] {
    match value {
        Value::List(list) => &list.items,
        _ => &[],
    }
}

fn map(value: &Value) -> Option<&Map> {
    match value {
        Value::Map(map) => Some(map),
        _ => None,
    }
}

/// Inserts into a map, rejecting cycles.
fn insert(map: &Rc<Map>, key: String, value: &Value) -> Result<(), String> {
    reject_cycle(map, value, 0)?;
    Ok(map.set(key, value.clone())?)
}

fn reject_cycle(map: &Rc<Map>, value: &Value, depth: usize) -> Result<(), String> {
    limits::visit(depth)?;
    match value {
        Value::Map(inner) if Rc::ptr_eq(inner, map) => Err("a map cannot hold itself".to_owned()),
        Value::Map(inner) => {
            inner.entries.borrow().values().try_for_each(|item| reject_cycle(map, item, depth + 1))
        }
        value => items(value).iter().try_for_each(|item| reject_cycle(map, item, depth + 1)),
    }
}
