//! The bodies that Slack and Alertmanager accept.

use api::time::rfc3339;
use controllers::attention::notifications::{News, Notice};
use model::condition::Urgency;
use serde_json::{Value, json};

/// With this many beginnings and as many ends, a message stays below Mattermost's 16,383 characters.
const LINES_MAX: usize = 15;
const LINE_CHARS_MAX: usize = 450;
/// Alertmanager ends an alert that is not repeated for this long. That outlasts an election and a few failed requests.
const VALID_NS: i64 = 600_000_000_000;

/// The lines stand in a code block, in which no receiver reads a job's text as a mention, a link or markup.
pub(super) fn for_slack(cluster: &str, news: &News<'_>) -> Value {
    let mut lines = Vec::new();
    for notice in news.begun.iter().take(LINES_MAX) {
        let policy = notice.condition.kind.policy();
        let urgency = severity(notice).to_uppercase();
        lines.push(format!("{urgency} {}: {} {}", title(notice), notice.condition.reason, policy.advice));
    }
    for notice in news.ended.iter().take(LINES_MAX) {
        let end = if notice.condition.is_acknowledged { "ACKNOWLEDGED" } else { "RESOLVED" };
        lines.push(format!("{end} {}. It was: {}", title(notice), notice.condition.reason));
    }
    if let more @ 1.. = news.begun.len() + news.ended.len() - lines.len() {
        lines.push(format!("{more} more. \"drover operator attention\" lists all that is open."));
    }
    let block = Vec::from_iter(lines.iter().map(|line| inert(line))).join("\n");
    let open = news.begun.len() + news.lasting.len();
    let noted = news.ended.iter().filter(|notice| notice.condition.is_acknowledged).count();
    let acknowledged = if noted == 0 { String::new() } else { format!("{noted} acknowledged, ") };
    let counts =
        format!("{} new, {} resolved, {acknowledged}{open} open", news.begun.len(), news.ended.len() - noted);
    json!({ "text": format!("Drover {}: {counts}\n```\n{block}\n```", inert(cluster)), "unfurl_links": false })
}

pub(super) fn for_alertmanager(cluster: &str, news: &News<'_>, now_ns: i64) -> Value {
    let open = news.begun.iter().chain(&news.lasting).map(|notice| (notice, now_ns + VALID_NS));
    let ended = news.ended.iter().map(|notice| (notice, now_ns));
    let alerts = open.chain(ended).map(|(notice, end_ns)| {
        let condition = &notice.condition;
        let start_ns = if condition.since_ns == 0 { now_ns } else { condition.since_ns.min(now_ns) };
        json!({
            "labels": {
                "alertname": "DroverCondition",
                "cluster": cluster,
                "subject": notice.subject.as_str(),
                "namespace": notice.namespace,
                "id": notice.id,
                "kind": condition.kind.as_str(),
                "severity": severity(notice),
            },
            "annotations": {
                "summary": title(notice),
                "description": condition.reason,
                "advice": condition.kind.policy().advice,
            },
            "startsAt": rfc3339(start_ns),
            "endsAt": rfc3339(end_ns),
        })
    });
    alerts.collect()
}

fn severity(notice: &Notice) -> &'static str {
    if notice.condition.kind.policy().urgency == Urgency::Critical { "critical" } else { "warning" }
}

/// Such as `job default/web, unhealthy`.
fn title(Notice { subject, namespace, id, condition, .. }: &Notice) -> String {
    let separator = if namespace.is_empty() { "" } else { "/" };
    let who = format!("{} {namespace}{separator}{id}", subject.as_str());
    format!("{}, {}", who.trim_end(), condition.kind.as_str())
}

/// One line that cannot end its code block. Slack reads `<!channel>` even there.
fn inert(text: &str) -> String {
    let characters = text.chars().take(LINE_CHARS_MAX).map(|character| match character {
        '`' => '\'',
        '<' => '‹',
        '>' => '›',
        _ if character.is_control() => ' ',
        _ => character,
    });
    characters.collect()
}
