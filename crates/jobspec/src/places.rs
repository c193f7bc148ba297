//! Finds keys in the text of a job file, to give a warning its line.

use std::rc::Rc;

use crate::limits::budgeted;
use crate::schema::task::VAULT;
use crate::suggest::did_you_mean;
use crate::syntax::parse_file;
use crate::syntax::tree::{Block, Body};

/// A job file in HCL's own syntax. Its expressions are not evaluated.
pub struct Places {
    text: Rc<str>,
    job: Rc<Body>,
}

impl Places {
    /// `None` for a file in JSON, or one that cannot be parsed.
    pub fn of(text: &str) -> Option<Places> {
        let text: Rc<str> = text.into();
        let (file, errors) = budgeted(None, || Ok(parse_file(&text, 0, &"".into()))).ok()?;
        let job = file.blocks.into_iter().find(|block| block.kind == "job" && errors.is_empty())?.body;
        Some(Places { text, job })
    }

    /// The line of the last step that the file has. Steps are written as in the API's `JobMistake`.
    pub fn line(&self, steps: &[String]) -> Option<usize> {
        // A task may stand outside of a group, and may have got the key from its group or its job.
        let without = |skipped: std::ops::Range<usize>| {
            Some([steps.get(..skipped.start)?, steps.get(skipped.end..)?].concat())
        };
        let found = [0..0, 0..1, 1..2, 0..2].into_iter().filter_map(|skipped| {
            let is_whole = skipped.is_empty() || skipped == (0..1);
            self.find(&self.job, &without(skipped).filter(|rest| is_whole || rest.len() > 1)?)
                .filter(|(missing, _)| is_whole || *missing == 0)
        });
        found.min_by_key(|(missing, _)| *missing).map(|(_, line)| line)
    }

    /// How many steps are missing, and the line of the last one that is there.
    fn find(&self, body: &Body, steps: &[String]) -> Option<(usize, usize)> {
        let (step, rest) = steps.split_first()?;
        let (name, which) = step.split_once(':').unwrap_or((step, ""));
        let number = which.parse::<usize>().ok();
        if let Some(attribute) = body.attributes.iter().find(|attribute| attribute.name == name) {
            let range = attribute.value.range;
            let is_heredoc = self.text.get(range.start.byte..).is_some_and(|value| value.starts_with("<<"));
            return Some((
                rest.len(),
                range
                    .start
                    .line
                    .saturating_add(number.filter(|_| is_heredoc).unwrap_or(0))
                    .min(range.end.line),
            ));
        }
        let written = body.blocks.iter().filter(|block| block.kind == name).enumerate();
        let written = written.filter(|(position, block)| {
            which.is_empty() || label(block).map_or(number == Some(position + 1), |own| own == which)
        });
        let dynamic =
            body.blocks.iter().filter(|block| block.kind == "dynamic" && label(block) == Some(name));
        let blocks = written.map(|(_, block)| block).chain(dynamic.flat_map(|block| &block.body.blocks));
        blocks
            .map(|block| self.find(&block.body, rest).unwrap_or((rest.len(), block.kind_range.start.line)))
            .min_by_key(|(missing, _)| *missing)
    }

    /// The line and a sentence for each key that the parser drops as Nomad's does, so that the servers never see it.
    pub fn dropped_keys(&self) -> Vec<(usize, String)> {
        let mut found = Vec::new();
        dropped_in("job", &self.job, &mut found);
        found
    }

    /// The line and a sentence for each duration that is a small number, which counts nanoseconds. `text` is the file.
    pub fn bare_durations(&self, text: &str) -> Vec<(usize, String)> {
        let mut found = Vec::new();
        durations_in(&self.job, &Vec::from_iter(text.lines()), &mut found);
        found
    }
}

fn durations_in(body: &Body, lines: &[&str], found: &mut Vec<(usize, String)>) {
    const BLOCKS: [&str; 10] = [
        "group",
        "task",
        "service",
        "check",
        "check_restart",
        "restart",
        "reschedule",
        "update",
        "migrate",
        "template",
    ];
    const ENDINGS: [&str; 8] =
        ["interval", "timeout", "delay", "deadline", "_time", "grace", "splay", "stagger"];
    for attribute in
        body.attributes.iter().filter(|attribute| ENDINGS.iter().any(|end| attribute.name.ends_with(end)))
    {
        let (name, start) = (&attribute.name, attribute.name_range.start);
        let rest = lines.get(start.line.saturating_sub(1)).and_then(|line| line.split_once(name.as_str()));
        let value = rest.and_then(|(_, rest)| rest.trim_start().strip_prefix('=')?.split('#').next());
        if let Some(number @ 1..) =
            value.and_then(|value| value.trim().trim_end_matches('}').trim_end().parse::<u16>().ok())
        {
            found.push((
                start.line,
                format!("{name} = {number} means nanoseconds. Write {name} = \"{number}s\"."),
            ));
        }
    }
    let described = body.blocks.iter().filter(|block| BLOCKS.contains(&block.kind.as_str()));
    described.for_each(|block| durations_in(&block.body, lines, found));
}

fn label(block: &Block) -> Option<&str> {
    block.labels.first().map(|(text, _)| text.as_str())
}

fn dropped_in(kind: &str, body: &Body, found: &mut Vec<(usize, String)>) {
    let of_vault = || VAULT.attributes.iter().map(|known| known.name);
    let attributes = body.attributes.iter().map(|attribute| (&attribute.name, attribute.name_range));
    for (name, range) in attributes.chain(body.blocks.iter().map(|block| (&block.kind, block.kind_range))) {
        let advice = match (kind, name.as_str()) {
            ("network", "reserved_ports") => " Write a port block with static.".to_owned(),
            ("logs", "enabled") => " To keep no logs, write disabled = true.".to_owned(),
            ("constraint", "is_set" | "is_not_set" | "set_contains_all" | "set_contains_any") => {
                format!(" Write operator = {name:?}.")
            }
            ("vault", _) if of_vault().all(|known| known != name) => did_you_mean(name, of_vault()),
            _ => continue,
        };
        found.push((range.start.line, format!("{kind}.{name} has no effect.{advice}")));
    }
    let described = body.blocks.iter().filter(|block| block.kind != "config" && block.kind != "policy");
    described.for_each(|block| dropped_in(&block.kind, &block.body, found));
}
