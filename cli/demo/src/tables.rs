//! What `-verbose` adds: tables that are redrawn on a terminal, and else a line for each row that has changed.

use super::overview::Overview;
use super::printer::Printer;
use super::screen::Hints;
use commands::output;
use sorting::Inserted;
use std::collections::BTreeSet;

/// Number of recent messages kept above the tables.
const MESSAGES_MAX: usize = 10;
/// Clears the terminal and moves the cursor home.
const CLEAR: &str = "\u{1b}[2J\u{1b}[H";

pub(super) struct Tables {
    printer: Printer,
    said: Vec<String>,
    /// The last drawing, or the lines that were printed.
    drawn: String,
    printed: BTreeSet<String>,
}

impl Tables {
    pub(super) fn new(printer: Printer) -> Tables {
        Tables { printer, said: Vec::new(), drawn: String::new(), printed: BTreeSet::new() }
    }

    /// Repeats a line of the story above the next drawings.
    pub(super) fn keep_above(&mut self, line: String) {
        self.said.push(line);
        if self.said.len() > MESSAGES_MAX {
            self.said.remove(0);
        }
    }

    pub(super) fn redraw(&mut self, overview: &Overview, hints: Option<&Hints>) {
        let drawing = self.render_frame(overview, hints);
        if drawing != self.drawn {
            self.printer.write(&format!("{CLEAR}{drawing}"));
            self.drawn = drawing;
        }
    }

    pub(super) fn print_changes(&mut self, overview: &Overview) {
        for line in self.new_lines(overview) {
            self.printer.line(&line);
        }
    }

    fn render_frame(&self, overview: &Overview, hints: Option<&Hints>) -> String {
        let mut text = format!("{}\n", self.said.join("\n"));
        for (title, rows) in overview.tables() {
            let table = if rows.len() > 1 { output::list_with_blanks(&rows) } else { "none yet".to_owned() };
            text.push_str(&format!("\n{}\n{table}\n", self.printer.console.heading(title)));
        }
        text.extend(hints.map(|hints| hints.text() + "\n"));
        text
    }

    /// One line for each row that the previous overview did not have.
    fn new_lines(&mut self, overview: &Overview) -> Vec<String> {
        let mut all = Vec::new();
        for (title, rows) in overview.tables() {
            let singular = title.trim_end_matches('s').to_lowercase();
            let Some(heading) = rows.first() else { continue };
            for row in &rows[1..] {
                let cells: Vec<String> = heading
                    .iter()
                    .zip(row)
                    .filter(|(name, cell)| !cell.is_empty() && name.as_str() != "PID")
                    .map(|(name, cell)| format!("{}={cell}", name.to_lowercase()))
                    .collect();
                all.push(format!("{singular} {}", cells.join(" ")));
            }
        }
        let new = all.iter().filter(|line| !self.printed.contains(*line)).cloned().collect();
        self.printed = all.into_iter().inserted();
        new
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_drawing_ends_with_the_link() {
        let tables = Tables::new(Printer::new(commands::console::Console::plain(), runtime::Shutdown::new()));
        let hints = Hints {
            server: "a".to_owned(),
            commands: vec!["drover job status".to_owned()],
            link: "http://a/ui".to_owned(),
        };
        let text = tables.render_frame(&Overview::default(), Some(&hints));
        assert!(text.contains("\nServers\nnone yet\n") && text.contains("\n  drover job status\n"));
        assert!(
            text.ends_with(
                "Ctrl-C ends the cluster and removes everything.\nThe web interface: http://a/ui\n"
            )
        );
        assert!(!tables.render_frame(&Overview::default(), None).contains("Try next"));
    }
}
