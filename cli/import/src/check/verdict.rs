//! What the check has found, as it prints it. Pure.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use commands::output::visible;

/// What a finding means for the switch, in the order of the report.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Weight {
    Stops,
    Unread,
    Differs,
}

const HEADINGS: [(Weight, &str); 3] =
    [(Weight::Stops, "Would not work"), (Weight::Unread, "Not read"), (Weight::Differs, "Good to know")];

/// What the verdict is about.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub(super) enum Question {
    /// From Nomad to Drover.
    #[default]
    Switch,
    /// From the previous release to this one.
    Upgrade,
}

/// A fact, followed by what to do about it.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Finding {
    weight: Weight,
    text: String,
}

impl Finding {
    /// It would not work on Drover.
    pub(super) fn stops(text: String) -> Finding {
        Finding { weight: Weight::Stops, text }
    }

    /// It could not be judged.
    pub(super) fn unread(text: String) -> Finding {
        Finding { weight: Weight::Unread, text }
    }

    /// It works in another way, or is lost without harm to the jobs.
    pub(super) fn differs(text: String) -> Finding {
        Finding { weight: Weight::Differs, text }
    }
}

#[derive(Default)]
pub(crate) struct Verdict {
    question: Question,
    /// How many agents, nodes and jobs were read.
    read: BTreeMap<&'static str, usize>,
    /// The names of those that share a finding, because a thousand nodes have the same configuration.
    found: BTreeMap<(&'static str, Finding), BTreeSet<String>>,
}

impl Verdict {
    pub(super) fn about(question: Question) -> Verdict {
        Verdict { question, ..Verdict::default() }
    }

    /// Counts one agent, node or job as read.
    pub(super) fn count(&mut self, noun: &'static str) {
        *self.read.entry(noun).or_default() += 1;
    }

    /// `name` is printed as it is. It is empty for the cluster, and for a whole list.
    pub(super) fn add(&mut self, noun: &'static str, name: &str, found: impl IntoIterator<Item = Finding>) {
        for finding in found {
            self.found.entry((noun, finding)).or_default().insert(name.to_owned());
        }
    }

    /// The command's exit status, and the answer in words.
    pub(crate) fn answer(&self) -> (u8, &'static str) {
        match (self.question, self.found.keys().map(|(_, finding)| finding.weight).min()) {
            (Question::Switch, Some(Weight::Stops)) => (2, "This cluster cannot switch to Drover as it is."),
            (Question::Switch, Some(Weight::Unread)) => {
                (3, "It is not known whether this cluster can switch to Drover.")
            }
            (Question::Switch, _) => (0, "This cluster can switch to Drover."),
            (Question::Upgrade, Some(Weight::Stops)) => {
                (2, "Fix what would not work before you restart an agent.")
            }
            (Question::Upgrade, Some(_)) => (0, "Go through the list above before you restart an agent."),
            (Question::Upgrade, None) => (0, "None of them shows that the upgrade would affect it."),
        }
    }
}

impl fmt::Display for Verdict {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for (weight, heading) in HEADINGS {
            let found = self.found.iter().filter(|((_, finding), _)| finding.weight == weight);
            let lines = Vec::from_iter(found.map(|((noun, finding), names)| {
                let all = Vec::from_iter(names.iter().map(String::as_str)).join(", ");
                let subject = match *noun {
                    "policy" if names.len() > 1 => format!("policies {all}"),
                    noun => format!("{noun}{} {all}", plural(names.len())),
                };
                format!("* {}: {}", visible(subject.trim_end()), visible(&finding.text))
            }));
            let heading = if (self.question, weight) == (Question::Upgrade, Weight::Differs) {
                "May be affected"
            } else {
                heading
            };
            if !lines.is_empty() {
                write!(f, "{heading}:\n{}\n\n", lines.join("\n"))?;
            }
        }
        let [agents, nodes, jobs] = ["agent", "node", "job"].map(|noun| {
            let count = self.read.get(noun).copied().unwrap_or(0);
            format!("{count} {noun}{}", plural(count))
        });
        let agents = if self.question == Question::Switch { format!("{agents}, ") } else { String::new() };
        write!(f, "Read {agents}{nodes} and {jobs}. {}", self.answer().1)
    }
}

fn plural(count: usize) -> &'static str {
    if count == 1 { "" } else { "s" }
}
