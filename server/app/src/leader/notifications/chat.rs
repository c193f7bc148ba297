//! The messages for Slack, and for the chats that take its format.

use controllers::attention::notifications::{News, Notice};
use serde_json::{Value, json};

use super::{severity, title};

/// The forms of one message, each for a receiver that has refused the one before. Discord refuses more than 2,000
/// characters, and Slack splits a text at 4,000. No chat counts more characters than a text has bytes.
pub(super) const FORMS: &[Form] = &[
    Form { bytes_max: 2_000, has_reasons: true },
    Form { bytes_max: 1_000, has_reasons: true },
    Form { bytes_max: 500, has_reasons: false },
    // The counts have no text of a job, so no job can keep them from arriving.
    Form { bytes_max: 0, has_reasons: false },
];
/// The most beginnings, and the most ends.
const LINES_MAX: usize = 15;
const LINE_BYTES_MAX: usize = 600;
/// Of a line without its reason.
const TITLE_BYTES_MAX: usize = 200;
const CLUSTER_BYTES_MAX: usize = 100;
/// The code block's marks and the line that counts the others.
const FRAME_BYTES: usize = 80;

#[derive(Clone, Copy)]
pub(super) struct Form {
    bytes_max: usize,
    has_reasons: bool,
}

/// One beginning or end, without its reason and with it.
struct Line {
    short: String,
    long: String,
}

/// The lines stand in a code block, in which no receiver reads a job's text as a mention, a link or markup.
pub(super) fn message(cluster: &str, news: &News<'_>, form: Form) -> Value {
    let head = format!("Drover {}: {}", inert(cluster, CLUSTER_BYTES_MAX), counts(news));
    let begun = news.begun.iter().take(LINES_MAX).map(|notice| beginning(notice, &news.beside));
    let all = begun.chain(news.ended.iter().take(LINES_MAX).map(|notice| end(notice)));
    let room = form.bytes_max.saturating_sub(head.len() + FRAME_BYTES);
    let mut lines = fitting(all, room, form.has_reasons);
    if lines.is_empty() {
        return body(&head);
    }
    if let more @ 1.. = news.begun.len() + news.ended.len() - lines.len() {
        lines.push(format!("{more} more. \"drover operator attention\" lists all that is open."));
    }
    body(&format!("{head}\n```\n{}\n```", lines.join("\n")))
}

pub(super) fn test(cluster: &str, server: &str) -> Value {
    let [cluster, server] = [cluster, server].map(|name| inert(name, CLUSTER_BYTES_MAX));
    body(&format!(
        "Drover {cluster}: this is a test from server {server}. What needs attention is posted here."
    ))
}

fn body(text: &str) -> Value {
    json!({ "text": text, "unfurl_links": false })
}

fn counts(news: &News<'_>) -> String {
    let open = news.begun.len() + news.lasting.len();
    let noted = news.ended.iter().filter(|notice| notice.condition.is_acknowledged).count();
    let acknowledged = if noted == 0 { String::new() } else { format!("{noted} acknowledged, ") };
    format!("{} new, {} resolved, {acknowledged}{open} open", news.begun.len(), news.ended.len() - noted)
}

/// The failure's other names may tell its cause, such as a kill for memory, so they come before the advice.
fn beginning(notice: &Notice, beside: &[&Notice]) -> Line {
    let is_same = |other: &Notice| {
        other.subject == notice.subject && other.namespace == notice.namespace && other.id == notice.id
    };
    let mut reasons = vec![notice.condition.reason.as_str()];
    for other in beside.iter().filter(|other| other.is_shown && is_same(other)) {
        if !reasons.contains(&other.condition.reason.as_str()) {
            reasons.push(&other.condition.reason);
        }
    }
    let rest = format!(": {} {}", reasons.join(" "), notice.condition.kind.policy().advice);
    Line::new(&severity(notice).to_uppercase(), notice, &rest)
}

fn end(notice: &Notice) -> Line {
    let word = if notice.condition.is_acknowledged { "ACKNOWLEDGED" } else { "RESOLVED" };
    Line::new(word, notice, &format!(". It was: {}", notice.condition.reason))
}

impl Line {
    fn new(word: &str, notice: &Notice, rest: &str) -> Line {
        let short = inert(&format!("{word} {}", title(notice)), TITLE_BYTES_MAX);
        Line { long: inert(&format!("{short}{rest}"), LINE_BYTES_MAX), short }
    }
}

/// A name matters more than a reason. So as many as fit are named, and the reasons share the `room` that is left.
fn fitting(lines: impl Iterator<Item = Line>, mut room: usize, has_reasons: bool) -> Vec<String> {
    let mut takes = |bytes: usize| room.checked_sub(bytes).map(|left| room = left).is_some();
    let named: Vec<_> = lines.take_while(|line| takes(line.short.len() + 1)).collect();
    let chosen = named.into_iter().map(|Line { short, long }| {
        if has_reasons && takes(long.len().saturating_sub(short.len())) { long } else { short }
    });
    chosen.collect()
}

/// One line that cannot end its code block. Slack reads `<!channel>` even there.
fn inert(text: &str, bytes_max: usize) -> String {
    let mut line = String::new();
    for character in text.chars() {
        let character = match character {
            // A shell's own quote around a command would undo the quotes of the names in it.
            '`' if line.ends_with(' ') => '‘',
            '`' => '’',
            '<' => '‹',
            '>' => '›',
            _ if character.is_control() => ' ',
            _ => character,
        };
        if line.len() + character.len_utf8() > bytes_max {
            break;
        }
        line.push(character);
    }
    line
}
