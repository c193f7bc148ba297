//! The demo's output: its story in sentences, which ends with what to try and the link.

use super::overview::Overview;
use super::printer::Printer;
use super::tables::Tables;
use std::collections::BTreeMap;

/// What the user can do with the running cluster.
pub(super) struct Hints {
    pub(super) commands: Vec<String>,
    /// The name of the server that the commands and the link ask.
    pub(super) server: String,
    /// The address of the web interface.
    pub(super) link: String,
}

impl Hints {
    /// The link comes last, where it stays in sight.
    pub(super) fn text(&self) -> String {
        format!(
            "\nTry next, in another terminal:\n  {}\n\nCtrl-C ends the cluster and removes everything.\nThe web interface: {}",
            self.commands.join("\n  "),
            self.link
        )
    }
}

pub(super) struct Screen {
    printer: Printer,
    /// Only with `-verbose`.
    tables: Option<Tables>,
    stage: Stage,
}

enum Stage {
    Story,
    HintsDue,
    /// The user may break the cluster now.
    Exploring {
        /// The last sentence about each subject.
        known: BTreeMap<String, String>,
        /// The server of the last hints.
        server: String,
    },
}

impl Screen {
    pub(super) fn new(printer: Printer, verbose: bool) -> Screen {
        Screen { tables: verbose.then(|| Tables::new(printer.clone())), printer, stage: Stage::Story }
    }

    /// Prints a sentence of the story.
    pub(super) fn say(&mut self, sentence: &str) {
        let line = format!("==> {sentence}");
        self.printer.line(&line);
        if let Some(tables) = &mut self.tables {
            tables.keep_above(line);
        }
    }

    /// Has the hints printed as soon as the servers answer.
    pub(super) fn end_story(&mut self) {
        self.stage = Stage::HintsDue;
    }

    /// Prints what is new in the overview.
    pub(super) fn show(&mut self, overview: &Overview, hints: Option<&Hints>) {
        match &mut self.tables {
            Some(tables) if self.printer.console.terminal() => return tables.redraw(overview, hints),
            Some(tables) => tables.print_changes(overview),
            None => {}
        }
        match (&mut self.stage, hints) {
            (Stage::HintsDue, Some(hints)) if overview.all_that_run_answer() => {
                self.printer.line(&hints.text());
                self.stage = Stage::Exploring { known: overview.facts(), server: hints.server.clone() };
            }
            (Stage::Exploring { known, server }, _) => {
                for (subject, sentence) in overview.facts() {
                    if known.insert(subject, sentence.clone()).as_ref() != Some(&sentence) {
                        self.printer.line(&format!("--> {sentence}"));
                    }
                }
                if overview.has_stopped(server) {
                    self.stage = Stage::HintsDue;
                }
            }
            (Stage::Story | Stage::HintsDue, _) => {}
        }
    }
}
