//! Checks the `${…}` in a task's `config` and `env` that the job itself has to define.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;
use sorting::Inserted;

use crate::{TaskReview, suggestion};

/// The names in a string's unescaped `${…}` references.
pub fn named(text: &str) -> impl Iterator<Item = &str> {
    text.split("${").zip(text.split("${").skip(1)).filter_map(|(before, rest)| {
        let name = rest.split_once('}')?.0.trim();
        (!before.ends_with('$')).then_some(name)
    })
}

impl<'j> TaskReview<'j, '_> {
    /// Returns the keys that the task uses of each `secret` block.
    pub(crate) fn references(&mut self) -> BTreeMap<&'j str, Vec<&'j str>> {
        let (task, mut places) = (self.task, BTreeMap::new());
        let mut note = |text: &'j str, steps: [&'j str; 2]| {
            if text.contains('$') {
                self.ports.note_text(text);
                places.extend(named(text).map(|name| (name, steps)))
            }
        };
        task.env.iter().for_each(|(key, text)| note(text, ["env", key]));
        task.config.iter().for_each(|(key, value)| each_text(value, &mut |text| note(text, ["config", key])));
        let blocks: BTreeSet<_> = task.secrets.iter().map(|block| block.name.as_str()).inserted();
        let mut keys = BTreeMap::<_, Vec<_>>::new();
        for (name, steps) in places {
            match name.strip_prefix("secret.").and_then(|rest| rest.split_once('.')) {
                Some((block, key)) if blocks.contains(block) => keys.entry(block).or_default().push(key),
                Some((block, _)) => self.warn(&steps, || {
                    format!(
                        "${{{name}}} stays as it is written, because the task has no secret block \
                         {block:?}{}",
                        suggestion(block, blocks.iter().copied())
                    )
                }),
                None => self.port_variable(name, &steps),
            }
        }
        keys
    }
}

fn each_text<'j>(value: &'j Value, visit: &mut dyn FnMut(&'j str)) {
    match value {
        Value::String(text) => visit(text),
        Value::Array(items) => items.iter().for_each(|item| each_text(item, visit)),
        Value::Object(fields) => fields.values().for_each(|field| each_text(field, visit)),
        _ => {}
    }
}
