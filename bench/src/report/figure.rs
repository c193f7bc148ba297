//! One measured figure, with what it is compared to.

use std::collections::BTreeSet;
use std::fmt;

use serde_json::{Value, json};

use crate::statistics;

/// One line of the table.
#[derive(Debug, Clone)]
pub(crate) struct Figure {
    what: String,
    value: f64,
    unit: &'static str,
    /// Higher is better.
    more: bool,
    /// Nomad's result in the same run, in the same unit.
    nomad: Option<f64>,
    /// Notes, such as the hardware baseline.
    beside: Vec<String>,
}

impl Figure {
    /// A figure for which higher is better.
    pub(crate) fn rate(what: impl Into<String>, value: f64, unit: &'static str) -> Figure {
        Figure { what: what.into(), value, unit, more: true, nomad: None, beside: Vec::new() }
    }

    /// A figure for which lower is better.
    pub(crate) fn cost(what: impl Into<String>, value: f64, unit: &'static str) -> Figure {
        Figure { more: false, ..Figure::rate(what, value, unit) }
    }

    /// The median of each figure over Drover's turns, beside that of the same name over Nomad's. Of two in the middle,
    /// the larger counts.
    pub(crate) fn medians(drover: &[Figure], nomad: &[Figure]) -> Vec<Figure> {
        let median = |turns: &[Figure], what: &str| {
            let mut same: Vec<_> = turns.iter().filter(|figure| figure.what == what).collect();
            same.sort_by(|a, b| a.value.total_cmp(&b.value));
            same.get(same.len() / 2).map(|figure| (*figure).clone())
        };
        let mut seen = BTreeSet::new();
        let names = drover.iter().map(|figure| figure.what.as_str()).filter(|what| seen.insert(*what));
        let compared = |what: &str| {
            Some(Figure { nomad: median(nomad, what).map(|figure| figure.value), ..median(drover, what)? })
        };
        names.filter_map(compared).collect()
    }

    /// The median of this figure's ratios between two programs, turn by turn. A machine's speed drifts, and only the
    /// two values of one turn were measured at the same speed. `None` if the programs have no turn in common.
    pub(crate) fn ratio_between(&self, turns: &[Figure], other_turns: &[Figure]) -> Option<f64> {
        let is_same = |figure: &&Figure| figure.what == self.what;
        let pairs = turns.iter().filter(is_same).zip(other_turns.iter().filter(is_same));
        let ratios: Vec<f64> = pairs.map(|(own, other)| own.value / other.value).collect();
        (!ratios.is_empty()).then(|| statistics::median(ratios))
    }

    pub(crate) fn what(&self) -> &str {
        &self.what
    }

    /// Adds a note.
    pub(crate) fn beside(mut self, text: impl Into<String>) -> Figure {
        self.beside.push(text.into());
        self
    }

    /// The factor by which this figure is better than `other`.
    fn times(&self, other: f64) -> f64 {
        if self.more { self.value / other } else { other / self.value }
    }

    /// The label and the factor relative to Nomad.
    pub(crate) fn against_nomad(&self) -> Option<(String, f64)> {
        self.nomad.map(|nomad| (self.what.clone(), self.times(nomad)))
    }

    pub(super) fn has_notes(&self) -> bool {
        !self.beside.is_empty()
    }

    /// The figure as a row of a Markdown table.
    pub(super) fn line(&self, has_nomad: bool, has_notes: bool) -> String {
        let with_unit = |value: f64| format!("{} {}", short(value), self.unit).replace(" /s", "/s");
        let mut cells = vec![self.what.clone(), with_unit(self.value)];
        cells.extend(has_nomad.then(|| self.nomad.map(with_unit).unwrap_or_default()));
        cells.extend(has_notes.then(|| self.beside.join("<br>")));
        cells.iter().fold("|".to_owned(), |line, cell| format!("{line} {} |", cell.replace('|', "\\|")))
    }

    pub(super) fn json(&self) -> Value {
        json!({
            "what": self.what, "value": self.value, "unit": self.unit,
            "better": if self.more { "more" } else { "less" },
            "nomad": self.nomad, "beside": self.beside,
        })
    }
}

impl fmt::Display for Figure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}: {} {}", self.what, short(self.value), self.unit)?;
        if let Some(nomad) = self.nomad {
            write!(f, "; Nomad {}: {:.1} x as good", short(nomad), self.times(nomad))?;
        }
        self.beside.iter().try_for_each(|text| write!(f, "; {text}"))
    }
}

/// Formats with three digits, or as an integer if it has more.
pub(crate) fn short(value: f64) -> String {
    match value.abs() {
        0.0 => "0".to_owned(),
        large if large >= 100.0 => format!("{value:.0}"),
        middle if middle >= 10.0 => format!("{value:.1}"),
        _ => format!("{value:.2}"),
    }
}
