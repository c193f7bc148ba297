//! The bodies that Alertmanager accepts.

use api::time::rfc3339;
use controllers::attention::notifications::{News, Notice};
use model::condition::{ConditionKind, SubjectType};
use serde_json::{Value, json};

use super::{severity, title};

/// The forms of one delivery, each for a receiver that has refused the one before.
pub(super) const FORMS: &[Form] = &[Form::Whole, Form::Batches, Form::Counts];
/// Alertmanager ends an alert that is not repeated for this long. That outlasts an election and a few failed requests.
const VALID_NS: i64 = 600_000_000_000;
const TEST_VALID_NS: i64 = 120_000_000_000;
const BATCH_ALERTS: usize = 64;

#[derive(Clone, Copy)]
pub(super) enum Form {
    Whole,
    /// Several requests without the reasons, for a proxy that limits a body.
    Batches,
    /// One alert without any text of a job.
    Counts,
}

pub(super) fn bodies(cluster: &str, news: &News<'_>, form: Form, now_ns: i64) -> Vec<Value> {
    let all = |has_reasons: bool| -> Vec<Value> {
        let open = news.begun.iter().chain(&news.lasting).map(|notice| (notice, now_ns + VALID_NS));
        let alerts = open.chain(news.ended.iter().map(|notice| (notice, now_ns)));
        alerts.map(|(notice, end_ns)| alert(cluster, notice, has_reasons, now_ns, end_ns)).collect()
    };
    match form {
        Form::Whole => vec![all(true).into()],
        Form::Batches => all(false).chunks(BATCH_ALERTS).map(Value::from).collect(),
        Form::Counts => vec![counts(cluster, news, now_ns)],
    }
}

pub(super) fn test(cluster: &str, server: &str, now_ns: i64) -> Value {
    json!([{
        "labels": { "alertname": "DroverTest", "cluster": cluster, "severity": "warning" },
        "annotations": { "summary": format!("This is a test from server {server}.") },
        "startsAt": rfc3339(now_ns),
        "endsAt": rfc3339(now_ns + TEST_VALID_NS),
    }])
}

fn alert(cluster: &str, notice: &Notice, has_reason: bool, now_ns: i64, end_ns: i64) -> Value {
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
            "description": if has_reason { condition.reason.as_str() } else { "" },
            "advice": condition.kind.policy().advice,
        },
        "startsAt": rfc3339(start_ns),
        "endsAt": rfc3339(end_ns),
    })
}

fn counts(cluster: &str, news: &News<'_>, now_ns: i64) -> Value {
    let open = news.begun.len() + news.lasting.len();
    json!([{
        "labels": {
            "alertname": "DroverCondition",
            "cluster": cluster,
            "subject": SubjectType::Server.as_str(),
            "kind": ConditionKind::WebhookFails.as_str(),
            "severity": "critical",
        },
        "annotations": {
            "summary": format!("Alertmanager refuses the alerts, of which {open} are open."),
            "advice": "Read `drover operator attention`.",
        },
        "startsAt": rfc3339(now_ns),
        "endsAt": rfc3339(now_ns + VALID_NS),
    }])
}
