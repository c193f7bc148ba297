//! `job start`: start a stopped job.

use crate::args::{General, Watch};
use crate::command::shared::monitor_or_detach;
use crate::console::{Console, Failure, client};
use crate::definition::{Arity, Command};
use crate::find;
use crate::flags;
use crate::http::path_segment;
use serde_json::{Value, json};

flags! {
    #[derive(Debug)]
    struct JobStart {
        general: General,
        watch: Watch,
        /// ID or prefix.
        job: String = argument(),
    }
}

pub(super) fn command() -> Command {
    Command::new("start", "Start a stopped job", run)
        .usage("[options] <job>")
        .example("web")
        .arity(Arity::one("<job>"))
        .alias("start")
}

async fn run(args: &JobStart, console: Console) -> Result<u8, Failure> {
    let client = client(&args.general)?;
    let stub = find::job(&client, &args.job).await?;
    let client = client.in_namespace(&stub.namespace);
    let failed = |e: &_| Failure::because("Error starting job", e);
    let path = format!("/v1/job/{}", path_segment(&stub.id));
    let (mut job, _) = client.get::<Value>(&path, &[]).await.map_err(|e| failed(&e))?;
    if job["Stop"] != true {
        return Err(Failure::new(format!("Job {:?} has not been stopped", stub.id)));
    }
    job["Stop"] = json!(false);
    let (versions, _) =
        client.get::<Value>(&format!("{path}/versions"), &[]).await.map_err(|e| failed(&e))?;
    let last_run =
        versions["Versions"].as_array().into_iter().flatten().find(|version| version["Stop"] != true);
    let is_scaled = restore_scaling(&mut job, last_run.unwrap_or(&Value::Null));
    let (answer, _) =
        client.put::<_, Value>("/v1/jobs", &[], &json!({ "Job": job })).await.map_err(|e| failed(&e))?;
    let has_policy =
        job["TaskGroups"].as_array().into_iter().flatten().any(|group| group["Scaling"].is_object());
    if has_policy && !is_scaled {
        console.error(
            "All scaling policies for this job were disabled when it was stopped, resubmit it to enable them again.",
        );
    }
    monitor_or_detach(&client, console, &answer, args.watch, "Job start successful\n").await
}

/// Enables the groups' scaling policies that a stop has disabled. Returns true if any policy is enabled then: an
/// imported job has never run here, and has its policies as they were.
fn restore_scaling(job: &mut Value, last_run: &Value) -> bool {
    let earlier = last_run["TaskGroups"].as_array().map(Vec::as_slice).unwrap_or_default();
    let was_enabled = |group: &Value| {
        earlier.iter().any(|own| own["Name"] == group["Name"] && own["Scaling"]["Enabled"] == true)
    };
    let groups = job["TaskGroups"].as_array_mut().into_iter().flatten();
    let mut is_scaled = false;
    for group in groups.filter(|group| group["Scaling"].is_object()) {
        if was_enabled(group) {
            group["Scaling"]["Enabled"] = json!(true);
        }
        is_scaled |= group["Scaling"]["Enabled"] == true;
    }
    is_scaled
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_enabled_policy_counts_whether_restored_or_not() {
        let job = |enabled: bool| json!({"TaskGroups": [{"Name": "g", "Scaling": {"Enabled": enabled}}]});
        assert!(restore_scaling(&mut job(true), &Value::Null));
        assert!(restore_scaling(&mut job(false), &job(true)));
        assert!(!restore_scaling(&mut job(false), &job(false)));
        assert!(!restore_scaling(&mut json!({"TaskGroups": [{"Name": "g"}]}), &Value::Null));
    }
}
