//! Benchmark results as text, JSON, Markdown tables and a chart.

mod figure;

use std::path::Path;

use serde_json::{Value, json};

use anyhow::Context;

use crate::picture;

pub(crate) use figure::{Figure, short};

/// A table in a Markdown page stands between `<!-- figures: SECTION -->` and this line.
const TABLE_END: &str = "<!-- end of figures -->\n";

/// The results of one run.
#[derive(Debug, Default)]
pub(crate) struct Report {
    machine: Vec<String>,
    /// Each with the name of its section.
    figures: Vec<(&'static str, Figure)>,
    /// The section of the figures that are added next.
    pub(crate) section: &'static str,
}

impl Report {
    /// Records and prints a hardware baseline.
    pub(crate) fn machine(&mut self, text: impl Into<String>) {
        let text = text.into();
        println!("machine: {text}");
        self.machine.push(text);
    }

    /// Records and prints figures.
    pub(crate) fn add(&mut self, figures: impl IntoIterator<Item = Figure>) {
        for figure in figures {
            println!("{figure}");
            self.figures.push((self.section, figure));
        }
    }

    /// Writes everything as JSON.
    ///
    /// # Errors
    /// Fails on I/O errors.
    pub(crate) fn write(&self, path: &Path) -> anyhow::Result<()> {
        let figures: Vec<Value> = self.figures.iter().map(|(_, figure)| figure.json()).collect();
        let text = serde_json::to_string_pretty(&json!({ "machine": self.machine, "figures": figures }))?;
        Ok(std::fs::write(path, text + "\n")?)
    }

    /// Replaces the table of each measured section in a Markdown page, and the section `machine`.
    ///
    /// # Errors
    /// Fails on I/O errors, or if the page lacks a marker.
    pub(crate) fn put_tables(&self, page: &Path) -> anyhow::Result<()> {
        let mut text = std::fs::read_to_string(page)?;
        let machine = ("machine", format!("Measured on: {}.\n", self.machine.join("; ")));
        let sections = self.figures.chunk_by(|one, next| one.0 == next.0);
        for (section, table) in sections
            .map(|figures| (figures[0].0, table(figures)))
            .chain((!self.machine.is_empty()).then_some(machine))
        {
            let start = format!("<!-- figures: {section} -->\n");
            let place = || format!("{}: no lines {start:?} and {TABLE_END:?}", page.display());
            let (before, rest) = text.split_once(&start).with_context(place)?;
            let (_, after) = rest.split_once(TABLE_END).with_context(place)?;
            text = [before, &start, &table, "\n", TABLE_END, after].concat();
        }
        Ok(std::fs::write(page, text)?)
    }

    /// Writes the chart of the comparison with Nomad to a directory.
    ///
    /// # Errors
    /// Fails on I/O errors.
    pub(crate) fn draw(&self, dir: &Path) -> anyhow::Result<()> {
        std::fs::create_dir_all(dir)?;
        let bars: Vec<_> = self.figures.iter().filter_map(|(_, figure)| figure.against_nomad()).collect();
        Ok(std::fs::write(dir.join("nomad.svg"), picture::bars("Times as good as Nomad", &bars))?)
    }
}

fn table(figures: &[(&str, Figure)]) -> String {
    let has_nomad = figures.iter().any(|(_, figure)| figure.against_nomad().is_some());
    let has_notes = figures.iter().any(|(_, figure)| figure.has_notes());
    let notes = if has_nomad { "in the same run of Drover" } else { "in the same run" };
    let columns = [Some("what"), Some("Drover"), has_nomad.then_some("Nomad"), has_notes.then_some(notes)];
    let columns = Vec::from_iter(columns.into_iter().flatten());
    let head = format!("| {} |\n|{}\n", columns.join(" | "), "---|".repeat(columns.len()));
    figures.iter().fold(head, |text, (_, figure)| text + &figure.line(has_nomad, has_notes) + "\n")
}

#[cfg(test)]
mod tests {
    use super::*;

    fn report() -> Report {
        let turns =
            |values: [f64; 3]| values.map(|value| Figure::rate("a < b", value, "/s").beside("none failed"));
        let mut report = Report { section: "both", ..Report::default() };
        report.machine("a disk");
        report.add(Figure::medians(&turns([9_000.0, 100.0, 2_500.0]), &turns([950.0, 990.0, 10.0])));
        report.section = "one";
        report.add([Figure::cost("alone", 1.0, "s")]);
        report
    }

    #[test]
    fn each_table_replaces_the_one_before() {
        let page = tempfile::NamedTempFile::new().unwrap();
        let part = |name| format!("<!-- figures: {name} -->\nold\n{TABLE_END}Text.\n");
        std::fs::write(&page, part("both")).unwrap();
        assert!(report().put_tables(page.path()).unwrap_err().to_string().contains("figures: one"));
        std::fs::write(&page, ["machine", "one", "both"].map(part).concat()).unwrap();
        report().put_tables(page.path()).unwrap();
        let text = std::fs::read_to_string(&page).unwrap();
        for line in ["Measured on: a disk.", "| a < b | 2500/s | 950/s | none failed |", "| alone | 1.00 s |"]
        {
            assert!(text.lines().any(|found| found == line), "{text}");
        }
        assert!(text.matches("Text.").count() == 3 && !text.contains("old"), "{text}");
    }

    #[test]
    fn the_picture_shows_every_figure_that_can_be_compared() {
        let dir = tempfile::tempdir().unwrap();
        report().draw(dir.path()).unwrap();
        let chart = std::fs::read_to_string(dir.path().join("nomad.svg")).unwrap();
        assert!(
            chart.contains("a &lt; b") && chart.contains("2.63 x") && !chart.contains("alone"),
            "{chart}"
        );
        report().write(&dir.path().join("figures.json")).unwrap();
        let written = std::fs::read_to_string(dir.path().join("figures.json")).unwrap();
        assert_eq!(serde_json::from_str::<Value>(&written).unwrap()["figures"][0]["nomad"], 950.0);
    }
}
