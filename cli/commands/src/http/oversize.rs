//! Makes a request with a job smaller after status 413. It has the job twice, as its source and parsed, and the parsed
//! job names every field.

use serde_json::Value;

use crate::console::Console;

/// The fields below which the keys are the user's own, so that a `null` may mean something.
const USERS_MAPS: [&str; 5] = ["Config", "Env", "Meta", "Policy", "Opaque"];

/// The next smaller form of a body. `None` if it has none.
pub(super) fn smaller(body: &[u8]) -> Option<Vec<u8>> {
    let mut request: Value = serde_json::from_slice(body).ok()?;
    if !drop_nulls(request.get_mut("Job")?) {
        request.as_object_mut()?.remove("Submission")?;
        Console::plain().error(
            "Warning: The job's file does not fit into limits.http_max_body_bytes beside the job, so the servers do \
             not keep it for `job inspect -hcl`.",
        );
    }
    serde_json::to_vec(&request).ok()
}

/// The servers take `null` for a field that is left out. Returns true if there was one.
fn drop_nulls(value: &mut Value) -> bool {
    let mut has_dropped = false;
    match value {
        Value::Array(items) => items.iter_mut().for_each(|item| has_dropped |= drop_nulls(item)),
        Value::Object(fields) => fields.retain(|name, field| {
            has_dropped |= field.is_null() || !USERS_MAPS.contains(&name.as_str()) && drop_nulls(field);
            !field.is_null()
        }),
        _ => {}
    }
    has_dropped
}
