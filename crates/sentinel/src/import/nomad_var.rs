//! The import `nomad_var`, which reads the cluster's variables at and below `nomad/sentinel`.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::sync::Arc;

use gotext::budget;

use crate::builtin::{Native, characters, text_of};
use crate::error::{Fault, Result, fail};
use crate::heap;
use crate::machine::Machine;
use crate::subject::convert::convert;
use crate::value::Value;

/// What finding and decrypting a small variable takes.
const READ_STEPS: usize = 500;

pub(super) static FUNCTIONS: [Native; 1] = [Native::new("get", 1..=1, get)];

/// Where `nomad_var` reads. Two reads of one variable give the same.
pub trait Variables: Send + Sync {
    /// The items of a variable; `None` if it does not exist.
    ///
    /// # Errors
    ///
    /// Why it cannot be decrypted.
    fn items(&self, namespace: &str, path: &str) -> Result<Option<BTreeMap<String, String>>, String>;
}

#[derive(Default)]
pub(crate) struct Reader {
    pub(crate) source: Option<Arc<dyn Variables>>,
    /// The namespaces and paths that the present policy has asked for.
    pub(crate) asked: BTreeSet<(String, String)>,
}

impl fmt::Debug for Reader {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.asked.fmt(f)
    }
}

fn get(machine: &mut Machine<'_>, given: &[Value]) -> Result<Value> {
    let name = characters(machine.heap, text_of(given[0])?)?.into_owned();
    let (path, namespace) = name.split_once('@').unwrap_or((&name, "default"));
    if path != "nomad/sentinel" && !path.starts_with("nomad/sentinel/") {
        fail!("a policy can only read the variables below nomad/sentinel");
    }
    budget::steps(READ_STEPS)?;
    heap::spend(name.len())?;
    machine.variables.asked.insert((namespace.to_owned(), path.to_owned()));
    let items = machine.variables.source.as_ref().map_or(Ok(None), |source| source.items(namespace, path));
    let Some(items) = items.map_err(Fault::new)? else { return Ok(Value::Undefined) };
    budget::steps(items.iter().map(|(key, value)| 8 + (key.len() + value.len()) / 4).sum())?;
    convert(machine.heap, None, &items).map_err(Fault::new)
}
