//! Views of what needs attention.

use crate::output;
use api::attention::{Attention, AttentionList};

pub fn list(list: &AttentionList, verbose: bool) -> String {
    let mut text = if list.items.is_empty() {
        "Nothing needs attention".to_owned()
    } else {
        table(&list.items, verbose)
    };
    if !list.warnings.is_empty() {
        text += &format!("\n\nWarnings\n{}", table(&list.warnings, verbose));
    }
    if list.omitted > 0 {
        text += &format!("\n{} more are not listed", list.omitted);
    }
    text
}

/// It has a row for each condition.
fn table(items: &[Attention], verbose: bool) -> String {
    let mut rows = vec![["Subject", "ID", "Namespace", "Kind", "Since", "Reason"].map(str::to_owned)];
    for item in items {
        let id = if item.subject == "node" { output::id(&item.id, verbose) } else { &item.id };
        let mut add = |kind: &str, since: Option<&str>, reason: &str, advice: &str| {
            let since = time(since).unwrap_or_default();
            let text =
                if verbose { format!("{reason} {}", output::visible(advice)) } else { reason.to_owned() };
            rows.push([&item.subject, id, &item.namespace, kind, &since, text.trim_end()].map(str::to_owned));
        };
        add(&item.kind, item.since.as_deref(), &reason(item), &item.advice);
        for other in &item.others {
            add(&other.kind, other.since.as_deref(), &output::visible(&other.reason), &other.advice);
        }
    }
    output::list(&rows)
}

/// The paragraph in `job status` and `job explain`.
pub fn paragraph(item: &Attention) -> String {
    let since = time(item.since.as_deref()).map(|since| format!(" since {since}")).unwrap_or_default();
    let mut text = format!("Needs attention{since}: {}\n{}", output::visible(&item.kind), reason(item));
    for other in &item.others {
        text += &format!("\nAlso {}: {}", output::visible(&other.kind), output::visible(&other.reason));
    }
    text
}

fn reason(item: &Attention) -> String {
    let well =
        time(item.well_since.as_deref()).map(|since| format!(" This has been well again since {since}."));
    format!("{}{}", output::visible(&item.reason), well.unwrap_or_default())
}

fn time(text: Option<&str>) -> Option<String> {
    text.and_then(api::time::parse_rfc3339).map(output::absolute)
}
