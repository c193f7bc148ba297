//! The demo's output: redrawn on a terminal, otherwise only changed lines are printed.

use super::overview::Overview;
use commands::console::Console;
use commands::output;
use std::collections::BTreeSet;

/// Number of recent messages kept above the tables.
const MESSAGES_MAX: usize = 10;
/// Clears the terminal and moves the cursor home.
const CLEAR: &str = "\u{1b}[2J\u{1b}[H";

pub(super) struct Screen {
    console: Console,
    said: Vec<String>,
    /// The last drawing, or the lines that were printed.
    drawn: String,
    printed: BTreeSet<String>,
    /// Whether the hints are still to be printed, where the screen is not redrawn.
    hints_due: bool,
}

impl Screen {
    pub(super) fn new(console: Console) -> Screen {
        Screen { console, said: Vec::new(), drawn: String::new(), printed: BTreeSet::new(), hints_due: false }
    }

    /// Has the hints printed once with the next overview. A terminal shows them all along.
    pub(super) fn allow_hints(&mut self) {
        self.hints_due = true;
    }

    /// Prints a progress message.
    pub(super) fn say(&mut self, sentence: &str) {
        self.console.line(format!("==> {sentence}"));
        self.said.push(format!("==> {sentence}"));
        if self.said.len() > MESSAGES_MAX {
            self.said.remove(0);
        }
    }

    /// Displays the overview if it has changed.
    pub(super) fn show(&mut self, overview: &Overview, hints: &[String]) {
        if self.console.terminal() {
            let drawing = self.render_frame(overview, hints);
            if drawing != self.drawn {
                self.console.write(format!("{CLEAR}{drawing}").as_bytes());
                self.drawn = drawing;
            }
            return;
        }
        for line in self.new_lines(overview) {
            self.console.line(line);
        }
        if self.hints_due && overview.is_done() && !hints.is_empty() {
            self.hints_due = false;
            self.console.line(format!("Try next:\n  {}", hints.join("\n  ")));
        }
    }

    fn render_frame(&self, overview: &Overview, hints: &[String]) -> String {
        let mut text = format!("{}\n", self.said.join("\n"));
        for (title, rows) in overview.tables() {
            let table = if rows.len() > 1 { output::list_with_blanks(&rows) } else { "none yet".to_owned() };
            text.push_str(&format!("\n{}\n{table}\n", self.console.heading(title)));
        }
        if !hints.is_empty() {
            text.push_str(&format!(
                "\n{}\n  {}\n",
                self.console.heading("Try next, in another terminal"),
                hints.join("\n  ")
            ));
        }
        text.push_str("\nCtrl-C ends the cluster and removes everything.\n");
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
        self.printed = all.into_iter().collect();
        new
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_screen_says_how_to_quit() {
        let screen = Screen::new(Console::plain());
        let text = screen.render_frame(&Overview::default(), &["drover job status".to_owned()]);
        assert!(text.contains("\nServers\nnone yet\n") && text.contains("\n  drover job status\n"));
        assert!(text.ends_with("Ctrl-C ends the cluster and removes everything.\n"));
        assert!(!screen.render_frame(&Overview::default(), &[]).contains("Try next"));
    }
}
