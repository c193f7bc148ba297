//! Benchmark results as text, JSON, a Markdown table and charts.

mod figure;

use std::path::Path;

use serde_json::{Value, json};

use anyhow::Context;

use crate::picture;

pub(crate) use figure::{Figure, short};

/// The markers around the table in a Markdown page.
const TABLE: (&str, &str) = ("<!-- figures -->\n", "<!-- end of figures -->\n");

/// A chart: its file, its title, and the bar of a figure.
type Picture = (&'static str, &'static str, fn(&Figure) -> Option<(String, f64)>);

const PICTURES: [Picture; 2] = [
    ("nomad.svg", "Times as good as Nomad", Figure::against_nomad),
    ("must.svg", "Times as good as the target", Figure::against_must),
];

/// The results of one run.
#[derive(Debug, Default)]
pub(crate) struct Report {
    machine: Vec<String>,
    figures: Vec<Figure>,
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
            self.figures.push(figure);
        }
    }

    /// Writes everything as JSON.
    ///
    /// # Errors
    /// Fails on I/O errors.
    pub(crate) fn write(&self, path: &Path) -> anyhow::Result<()> {
        let figures: Vec<Value> = self.figures.iter().map(Figure::json).collect();
        let text = serde_json::to_string_pretty(&json!({ "machine": self.machine, "figures": figures }))?;
        Ok(std::fs::write(path, text + "\n")?)
    }

    /// The hardware baselines, followed by a Markdown table of all figures.
    fn table(&self) -> String {
        let mut lines = vec![format!("Measured on: {}.", self.machine.join("; ")), String::new()];
        lines.push("| what | Drover | Nomad | times as good | must |".to_owned());
        lines.push("|---|---|---|---|---|".to_owned());
        lines.extend(self.figures.iter().map(Figure::line));
        lines.join("\n") + "\n"
    }

    /// Replaces the table in a Markdown page. It is followed by the charts in `pictures`, if that is below the page.
    ///
    /// # Errors
    /// Fails on I/O errors, or if the page lacks the markers.
    pub(crate) fn put_table(&self, page: &Path, pictures: Option<&Path>) -> anyhow::Result<()> {
        let text = std::fs::read_to_string(page)?;
        let place = || format!("{}: no lines {:?} and {:?}", page.display(), TABLE.0.trim(), TABLE.1.trim());
        let (before, rest) = text.split_once(TABLE.0).with_context(place)?;
        let (_, after) = rest.split_once(TABLE.1).with_context(place)?;
        let mut table = self.table();
        if let Some(dir) = pictures.and_then(|dir| dir.strip_prefix(page.parent()?).ok()) {
            table.extend(
                PICTURES.map(|(name, title, _)| format!("\n![{title}]({})\n", dir.join(name).display())),
            );
        }
        Ok(std::fs::write(page, [before, TABLE.0, &table, TABLE.1, after].concat())?)
    }

    /// Writes the comparison charts to a directory.
    ///
    /// # Errors
    /// Fails on I/O errors.
    pub(crate) fn draw(&self, dir: &Path) -> anyhow::Result<()> {
        std::fs::create_dir_all(dir)?;
        for (name, title, bar) in PICTURES {
            let bars: Vec<_> = self.figures.iter().filter_map(bar).collect();
            std::fs::write(dir.join(name), picture::bars(title, &bars))?;
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_figure_is_compared_with_its_target_and_nomad() {
        let turns =
            |values: [f64; 3]| values.map(|value| Figure::rate("registrations", value, "/s").must(5_000.0));
        let medians = Figure::medians(&turns([9_000.0, 100.0, 2_500.0]), &turns([950.0, 990.0, 10.0]));
        let [rate] = <[Figure; 1]>::try_from(medians).unwrap();
        assert_eq!(rate.against_must(), Some(("registrations".to_owned(), 0.5)));
        let text = rate.beside("none failed").to_string();
        assert_eq!(
            text,
            "registrations: 2500 /s (must at least 5000: misses, 0.50 x); Nomad 950: 2.6 x as good; none failed"
        );
        let cost = Figure::cost("gap", 1.5, "s").must(3.0);
        assert!(cost.to_string().ends_with("(must at most 3.00: holds, 2.00 x)"), "{cost}");
    }

    #[test]
    fn a_table_replaces_the_one_before() {
        let dir = tempfile::tempdir().unwrap();
        let page = dir.path().join("page.md");
        std::fs::write(&page, "Above.\n<!-- figures -->\nold\n<!-- end of figures -->\nBelow.\n").unwrap();
        let mut report = Report::default();
        report.machine("a disk");
        let jobs = |rate: f64| Figure::rate("jobs", rate, "/s").must(5_000.0);
        report.add(Figure::medians(&[jobs(2_500.0), Figure::cost("alone", 1.0, "s")], &[jobs(1_000.0)]));
        report.put_table(&page, None).unwrap();
        report.put_table(&page, Some(&dir.path().join("pictures"))).unwrap();
        let text = std::fs::read_to_string(&page).unwrap();
        assert!(text.starts_with("Above.\n<!-- figures -->\nMeasured on: a disk.\n"), "{text}");
        assert!(text.contains("| jobs | 2500/s | 1000/s | 2.50 | 5000/s: **misses** |\n"), "{text}");
        assert!(
            text.contains("| alone | 1.00 s |  |  |  |\n") && text.contains("(pictures/must.svg)"),
            "{text}"
        );
        assert!(text.ends_with("<!-- end of figures -->\nBelow.\n") && !text.contains("old"), "{text}");
    }

    #[test]
    fn pictures_show_every_figure_that_can_be_compared() {
        let dir = tempfile::tempdir().unwrap();
        let mut report = Report::default();
        report.add([Figure::rate("a < b", 2.0, "/s").must(1.0), Figure::cost("alone", 1.0, "ms")]);
        report.draw(dir.path()).unwrap();
        let must = std::fs::read_to_string(dir.path().join("must.svg")).unwrap();
        assert!(must.contains("a &lt; b") && must.contains("2.00 x") && !must.contains("alone"), "{must}");
        report.write(&dir.path().join("figures.json")).unwrap();
        let written = std::fs::read_to_string(dir.path().join("figures.json")).unwrap();
        assert_eq!(serde_json::from_str::<Value>(&written).unwrap()["figures"][0]["holds"], true);
    }
}
