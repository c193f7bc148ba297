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

/// A server's error or warnings. A line feed is escaped unless it belongs to their layout: that of a list, of the
/// report of a Sentinel policy, or of the paragraphs about regions. Any other comes from a name or from a plugin.
pub fn listed(text: &str) -> String {
    let (mut shown, mut part) = (String::with_capacity(text.len()), Part::Sentence);
    for (number, line) in text.split('\n').enumerate() {
        let entry = line.trim_start_matches('\t').strip_prefix("* ");
        let entry = entry.filter(|_| !matches!(part, Part::Sentence | Part::Printed));
        let is_paragraph = shown.ends_with('\n') && PARAGRAPHS.iter().any(|start| line.starts_with(start));
        let in_report = matches!(part, Part::Report | Part::Printed | Part::Error);
        if number > 0 {
            let is_layout = in_report || is_paragraph || line.is_empty() || entry.is_some();
            shown.push_str(if is_layout { "\n" } else { "\\n" });
        }
        shown.push_str(line);
        let is_heading = ["occurred:", "warning:", "warnings:"].iter().any(|end| line.ends_with(end));
        part = match (part, entry) {
            (_, Some(entry)) if begins_report(entry) => Part::Report,
            (_, Some(_)) => Part::List,
            _ if number == 0 || is_paragraph => {
                if is_heading {
                    Part::List
                } else {
                    Part::Sentence
                }
            }
            (Part::Report, _) if line.starts_with("Error message: ") => Part::Error,
            (Part::Report, _) if line == "Print messages:" => Part::Printed,
            (Part::Printed, _) if line.contains(" - Rule \"") => Part::Report,
            _ => part,
        };
    }
    shown
}

/// How the paragraphs begin that follow the warnings of a multiregion job.
const PARAGRAPHS: [&str; 2] = ["Region \"", "Only this region "];

/// What a line of a server's text belongs to.
#[derive(Clone, Copy)]
enum Part {
    Sentence,
    List,
    Report,
    /// What a policy has printed before its rules. It may look like entries of a list.
    Printed,
    /// The report of a policy that ended with an error, which has no rules.
    Error,
}

fn begins_report(entry: &str) -> bool {
    entry
        .strip_suffix(" : Result: false")
        .is_some_and(|name| model::name_rules::check_name(name, true).is_ok())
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

    #[test]
    fn a_line_feed_outside_the_layout_is_escaped() {
        for text in [
            "CreateVolume: no room|forged|* forged",
            "No path to region \"a|forged\"",
            "2 warnings:\n\n* a : Result: false\n\nPrint messages:\n\n* b\n\na:1:1 - Rule \"main\"\n  Value:\n* Group a|forged",
            "Region \"a|forged\" is gone\n\nRegion \"b\": 1 warning:\n\n* c|forged",
        ] {
            assert_eq!(listed(&text.replace('|', "\n")), text.replace('|', "\\n"));
        }
    }
}
