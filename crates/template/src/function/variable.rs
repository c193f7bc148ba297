//! The `nomadVar` functions. Variable values never appear in error messages.

use std::collections::BTreeMap;
use std::rc::Rc;

use gotext::budget::{self, Amount};
use jiff::Timestamp;
use sorting::Inserted;

use super::Kind::Text;
use super::dependency::received;
use super::{Function, Outcome, RenderContext, function, string, variadic};
use crate::source::{Query, Variable};
use crate::value::{MapKind, Record, Value};

/// The types of records that have methods.
pub(crate) const PARENT: &str = "*dependency.NomadVariable";
pub(crate) const TIME: &str = "time.Time";

pub(super) const TABLE: &[Function] = &[
    function("nomadVar", &[Text], |given, context| {
        let name = Name::read(&string(given, 0), "nomad.var.get", context)?;
        if name.path.is_empty() {
            return Ok(Value::map(BTreeMap::new(), MapKind::Any));
        }
        let found = context.variable(&name.namespace, &name.path);
        let Some(variable) = found.flatten() else {
            context.lacks("nomad.var.block", &name);
            let about =
                about(&Variable { path: name.path, namespace: name.namespace, ..Variable::default() });
            return Ok(Value::map(BTreeMap::new(), MapKind::Variable(about)));
        };
        Ok(items(&variable))
    }),
    function("nomadVarExists", &[Text], |given, context| {
        let name = Name::read(&string(given, 0), "nomad.var.get", context)?;
        if name.path.is_empty() {
            return Ok(Value::Bool(false));
        }
        let found = context.variable(&name.namespace, &name.path);
        if found.is_none() {
            context.lacks("nomad.var.get", &name);
        }
        Ok(Value::Bool(found.flatten().is_some()))
    }),
    variadic("nomadVarList", &[], Text, |given, context| {
        list("nomadVarList", given, context).map(|(list, _)| list)
    }),
    variadic("nomadVarListSafe", &[], Text, |given, context| {
        let (list, name) = list("nomadVarListSafe", given, context)?;
        // An empty list counts as missing data.
        if !list.truth() {
            context.lacks("nomad.var.list", &name);
        }
        Ok(list)
    }),
];

/// `path@namespace.region`, the last two optional.
pub(super) struct Name {
    pub(super) namespace: String,
    pub(super) path: String,
}

impl Name {
    fn read(written: &str, function: &str, context: &RenderContext<'_>) -> Result<Self, String> {
        let (path, namespace, region) = crate::split_variable_name(written)
            .ok_or_else(|| format!("{function}: invalid format: {}", gotext::quote(written)))?;
        context.own_region(region)?;
        let namespace = if namespace.is_empty() { context.namespace } else { namespace };
        Ok(Self { namespace: namespace.to_owned(), path: path.to_owned() })
    }
}

impl RenderContext<'_> {
    /// A template reads only what is in the region of its task.
    pub(super) fn own_region(&self, region: &str) -> Result<(), String> {
        if region.is_empty() || region == self.region {
            return Ok(());
        }
        Err(format!("data of another region ({region}) is not supported: this one is {}", self.region))
    }

    /// A variable, `None` while there is no answer.
    pub(super) fn variable(&mut self, namespace: &str, path: &str) -> Option<Option<Variable>> {
        self.ask(Query::Variable { namespace: namespace.to_owned(), path: path.to_owned() })?;
        let found = received(self.source?.variable(namespace, path)?);
        if let Some(Some(variable)) = &found {
            variable.items.values().for_each(|value| self.hide(value));
        }
        found
    }

    /// The variables beneath a prefix, `None` while there is no answer.
    pub(super) fn variables(&mut self, namespace: &str, prefix: &str) -> Option<Vec<Variable>> {
        self.ask(Query::Variables { namespace: namespace.to_owned(), prefix: prefix.to_owned() })?;
        received(self.source?.variables(namespace, prefix)?)
    }

    fn lacks(&mut self, what: &str, name: &Name) {
        self.miss(format!("{what}({}@{}.{})", name.path, name.namespace, self.region));
    }
}

fn list(function: &str, given: &[Value], context: &mut RenderContext<'_>) -> Result<(Value, Name), String> {
    if given.len() > 1 {
        let shown = crate::format::shown(&Value::list(given.to_vec()))?;
        return Err(format!(
            "{function} takes either a single \"prefix\" parameter or none for all available variables; got: {shown}"
        ));
    }
    let name = Name::read(&string(given, 0), "nomad.var.list", context)?;
    let found = context.variables(&name.namespace, &name.path);
    if found.is_none() {
        context.lacks("nomad.var.list", &name);
    }
    let records = found.unwrap_or_default().iter().map(|variable| Value::Record(about(variable))).collect();
    Ok((Value::list(records), name))
}

/// A variable's metadata, which prints as its path.
fn about(variable: &Variable) -> Rc<Record> {
    let whole = |index: u64| Value::Uint64(index);
    Record::new(
        "*dependency.NomadVarMeta",
        vec![
            ("Namespace", Value::text(variable.namespace.as_str())),
            ("Path", Value::text(variable.path.as_str())),
            ("CreateIndex", whole(variable.create_index)),
            ("ModifyIndex", whole(variable.modify_index)),
            ("CreateTime", time(variable.create_time)),
            ("ModifyTime", time(variable.modify_time)),
        ],
        Some(variable.path.as_str().into()),
    )
}

/// A time that prints as Go's does. Its `Time` has the usual ways to a number.
pub(super) fn time(nanoseconds: i64) -> Value {
    let time = Timestamp::from_nanosecond(i128::from(nanoseconds)).unwrap_or_default();
    let shown = Some(super::time::written(time, "2006-01-02 15:04:05.999999999 -0700 MST").into());
    let units = [("Unix", 1_000_000_000), ("UnixMilli", 1_000_000), ("UnixNano", 1)];
    let numbers = units.map(|(name, unit)| (name, Value::Int64(nanoseconds / unit)));
    let fields = vec![("Time", Value::Record(Record::new(TIME, numbers.into(), shown.clone())))];
    Value::Record(Record::new("dependency.nanoTime", fields, shown))
}

/// The method `Format` of a variable's time.
pub(crate) fn format_time(time: &Value, given: &[Value]) -> Outcome {
    let (Value::Record(time), [_]) = (time, given) else {
        return Err(format!("wrong number of args: want 1 got {}", given.len()));
    };
    let (nanoseconds, layout) = (time.get("UnixNano").and_then(|at| at.as_whole()), string(given, 0));
    budget::spend(Amount { bytes: layout.len() * 64, steps: layout.len() })?;
    let time = Timestamp::from_nanosecond(nanoseconds.unwrap_or(0).into()).unwrap_or_default();
    Ok(Value::text(super::time::written(time, &layout)))
}

/// The whole variable: its metadata and its items.
pub(crate) fn parent(about: &Record, items: Value) -> Value {
    Value::record(PARENT, about.fields.iter().cloned().chain([("Items", items)]).collect())
}

/// A variable's items, each with the variable. Values cannot form a cycle, so the items in there have only metadata.
fn items(variable: &Variable) -> Value {
    let about = about(variable);
    let with_parent = |parent: Value| {
        let item = |(key, value): (&String, &String)| {
            let text = crate::value::Text::from(value.as_str());
            let fields = vec![
                ("Key", Value::text(key.as_str())),
                ("Value", Value::Text(text.clone())),
                ("String", Value::Text(text.clone())),
                ("Metadata", Value::Record(about.clone())),
                ("Parent", parent.clone()),
            ];
            (key.clone(), Value::Record(Record::new("dependency.NomadVarItem", fields, Some(text))))
        };
        Value::map(variable.items.iter().map(item).inserted(), MapKind::Variable(about.clone()))
    };
    with_parent(parent(&about, with_parent(Value::Record(about.clone()))))
}
