//! `job start`: start a stopped job.

use crate::args::{General, Watch};
use crate::command::shared::monitor_or_detach;
use crate::console::{Console, Failure, client};
use crate::definition::{Arity, Command};
use crate::find;
use crate::flags;
use crate::http::{Whole, path_segment};
use api::job::{Job, TaskGroup};
use api::jobs::{JobVersions, RegisterResponse};
use serde_json::json;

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
    let (job, _) = client.get::<Whole<Job>>(&path, &[]).await.map_err(|e| failed(&e))?;
    if job.stop != Some(true) {
        return Err(Failure::new(format!("Job {:?} has not been stopped", stub.id)));
    }
    let (versions, _) =
        client.get_typed::<JobVersions>(&format!("{path}/versions"), &[]).await.map_err(|e| failed(&e))?;
    let scaled = scaled_groups(&job, versions.versions.iter().find(|version| version.stop != Some(true)));
    // The job goes back as it came, so that it keeps the fields of a newer server.
    let mut started = job.json().clone();
    started["Stop"] = json!(false);
    for at in &scaled {
        started["TaskGroups"][at]["Scaling"]["Enabled"] = json!(true);
    }
    let (answer, _) = client
        .put::<_, RegisterResponse>("/v1/jobs", &[], &json!({ "Job": started }))
        .await
        .map_err(|e| failed(&e))?;
    if scaled.is_empty() && job.task_groups.iter().flatten().any(|group| group.scaling.is_some()) {
        console.error(
            "All scaling policies for this job were disabled when it was stopped, resubmit it to enable them again.",
        );
    }
    monitor_or_detach(
        &client,
        console,
        &answer.eval_id,
        &answer.warnings,
        args.watch,
        "Job start successful\n",
    )
    .await
}

/// The places of the groups whose scaling policy is to be enabled: a stop has disabled it, or it still is enabled, as in
/// an imported job that has never run here.
fn scaled_groups(job: &Job, last_run: Option<&Job>) -> Vec<usize> {
    let is_enabled =
        |group: &TaskGroup| group.scaling.as_ref().is_some_and(|scaling| scaling.enabled == Some(true));
    let earlier = last_run.and_then(|job| job.task_groups.as_deref()).unwrap_or_default();
    let was_enabled =
        |group: &TaskGroup| earlier.iter().any(|before| before.name == group.name && is_enabled(before));
    let groups = job.task_groups.iter().flatten().enumerate().filter(|(_, group)| group.scaling.is_some());
    groups.filter(|(_, group)| is_enabled(group) || was_enabled(group)).map(|(at, _)| at).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_enabled_policy_counts_whether_restored_or_not() {
        let [on, off, none]: [Job; 3] = [json!({"Enabled": true}), json!({"Enabled": false}), json!(null)]
            .map(|policy| api::json::from_value(&json!({"TaskGroups": [{"Scaling": policy}]})).unwrap());
        let cases = [(&on, None), (&off, Some(&on)), (&off, Some(&off)), (&none, Some(&on))];
        assert_eq!(cases.map(|(job, last_run)| scaled_groups(job, last_run).len()), [1, 1, 0, 0]);
    }
}
