//! Timestamped progress lines.

use super::{absolute, visible};

/// `==> 2026-11-21T01:20:51Z: text` for a heading, `    2026-11-21T01:20:51Z: text` for what belongs below one.
pub fn monitor_line(now_ns: i64, heading: bool, text: &str) -> String {
    let lead = if heading { "==> " } else { "    " };
    format!("{lead}{}: {}", absolute(now_ns), visible(text))
}

#[cfg(test)]
mod tests {
    #[test]
    fn headings_get_an_arrow() {
        let now = 1_795_224_051_000_000_000;
        let heading = super::monitor_line(now, true, "Monitoring evaluation \"52dee78a\"");
        assert!(
            heading.starts_with("==> 2026-11-2") && heading.ends_with(": Monitoring evaluation \"52dee78a\"")
        );
        assert!(super::monitor_line(now, false, "x").starts_with("    2026-11-2"));
    }
}
