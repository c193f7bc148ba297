//! Actions on clients and on the allocations that they run.

use model::{Allocation, Node, go_duration};
use serde_json::json;

use super::{send, unknown};
use crate::url::encode;
use crate::{Call, Context, Interrupt};

pub(super) fn allocation(cx: &Context, alloc: &Allocation, verb: &str) -> Result<String, Interrupt> {
    let (route, body) = match verb {
        "restart" => ("client/allocation", json!({ "TaskName": cx.field("task") })),
        "signal" => ("client/allocation", json!({ "Task": cx.field("task"), "Signal": cx.field("signal") })),
        "stop" => ("allocation", json!({})),
        _ => return Err(unknown(cx)),
    };
    send(
        cx,
        Call::put(format!("/v1/{route}/{}/{verb}?namespace={}", alloc.id, encode(&alloc.namespace)), &body),
    )
}

pub(super) fn node(cx: &Context, node: &Node, verb: &str) -> Result<String, Interrupt> {
    let (route, mut body) = match verb {
        "eligible" | "ineligible" => ("eligibility", json!({ "Eligibility": verb })),
        "undrain" => ("drain", json!({ "MarkEligible": true })),
        "drain" => {
            let keep_system = cx.posted("keep-system").is_some();
            (
                "drain",
                json!({ "DrainSpec": { "Deadline": deadline_ns(cx)?, "IgnoreSystemJobs": keep_system } }),
            )
        }
        _ => return Err(unknown(cx)),
    };
    body["NodeID"] = node.id.text().into();
    send(cx, Call::put(format!("/v1/node/{}/{route}", node.id), &body))
}

/// As in the API, -1 forces the drain and 0 means no deadline.
fn deadline_ns(cx: &Context) -> Result<i64, Interrupt> {
    match cx.field("deadline").trim() {
        _ if cx.posted("force").is_some() => Ok(-1),
        "" => Ok(0),
        text => go_duration::parse(text).ok().filter(|ns| *ns > 0).ok_or_else(|| {
            Interrupt::invalid(format!("The deadline must be a duration such as 30m or 1h, not “{text}”."))
        }),
    }
}
