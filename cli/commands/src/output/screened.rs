//! The last check of what a command prints. Views escape each of a user's texts, and this escapes what one has missed.

use runtime::text::visible;

use super::Paint;

/// Escapes all control characters except line ends, tabs and the colors that `paint` makes.
pub fn screened(text: &str, paint: Paint) -> String {
    let mut shown = String::with_capacity(text.len());
    let mut rest = text;
    while let Some(at) = rest.find(['\n', '\r', '\t', '\u{1b}']) {
        shown.push_str(&visible(&rest[..at]));
        rest = &rest[at..];
        let kept = ["\n", "\r\n", "\t"].into_iter().chain(paint.codes()).find(|kept| rest.starts_with(kept));
        shown.push_str(&kept.map_or_else(|| visible(&rest[..1]), Into::into));
        rest = &rest[kept.map_or(1, str::len)..];
    }
    shown + &visible(rest)
}

/// A server's list of errors or warnings. A line feed that begins no entry comes from a name in it, and is escaped,
/// except in the report of a Sentinel policy, which has many lines. Any other text stays as it is.
pub fn listed(text: &str) -> String {
    let is_list = text
        .lines()
        .next()
        .is_some_and(|head| ["occurred:", "warning:", "warnings:"].iter().any(|end| head.ends_with(end)));
    let mut lines = text.split('\n');
    let mut shown = lines.next().unwrap_or_default().to_owned();
    let mut in_report = false;
    for line in lines {
        let entry = line.trim_start_matches('\t').strip_prefix("* ");
        let policy = entry.and_then(|entry| entry.strip_suffix(" : Result: false"));
        in_report |= policy.is_some_and(|name| model::name_rules::check_name(name, true).is_ok());
        let is_layout = !is_list || in_report || line.is_empty() || entry.is_some();
        shown.push_str(if is_layout { "\n" } else { "\\n" });
        shown.push_str(line);
    }
    shown
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_report_of_a_policy_keeps_its_lines() {
        let report = "1 warning:\n\n* limits : Result: false\n\nlimits:1:1 - Rule \"main\"\n  Value:";
        assert_eq!(listed(report), report);
        let named = "1 warning:\n\n* Group \"a : Result: false\nb\"";
        assert_eq!(listed(named), named.replace("\nb", "\\nb"));
    }

    #[test]
    fn layout_stays_and_colors_stay_where_they_are_wanted() {
        let text = "a\r\n\t\u{1b}[1mb\r\u{1b}[2J\u{7}";
        assert_eq!(screened(text, Paint::new(true)), "a\r\n\t\u{1b}[1mb\\r\\u001b[2J\\u0007");
        assert_eq!(screened(text, Paint::new(false)), "a\r\n\t\\u001b[1mb\\r\\u001b[2J\\u0007");
    }
}
