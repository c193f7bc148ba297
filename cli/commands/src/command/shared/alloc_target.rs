//! Resolves a command's arguments to an allocation and a task.

use super::now_ns;
use crate::console::Failure;
use crate::find;
use crate::http::{ApiClient, path_segment};
use api::allocations::{AllocStub, Allocation};
use model::ClientStatus;
use model::shell;

/// The user's selection of an allocation.
pub(crate) struct Target<'a> {
    /// ID or prefix of an allocation, or of a job.
    pub(crate) named: &'a str,
    /// Whether the prefix refers to a job.
    pub(crate) of_job: bool,
    /// With a job: the group of the allocation.
    pub(crate) group: Option<&'a str>,
}

impl Target<'_> {
    /// Returns a client for the allocation's namespace, and the allocation.
    pub(crate) async fn find(
        &self,
        client: &ApiClient,
        verbose: bool,
    ) -> Result<(ApiClient, Allocation), Failure> {
        let stub = if self.of_job {
            of_job(client, self.named, self.group.unwrap_or_default()).await?
        } else {
            let advice = format!("Write `-job {}` to use one of its allocations.", shell::word(self.named));
            find::alloc_with_advice(client, self.named, verbose, now_ns(), &advice).await?
        };
        let client = client.in_namespace(&stub.namespace);
        let alloc = fetch_alloc(&client, &stub.id).await?;
        Ok((client, alloc))
    }
}

/// Fetches an allocation by its full ID.
pub(crate) async fn fetch_alloc(client: &ApiClient, id: &str) -> Result<Allocation, Failure> {
    let path = format!("/v1/allocation/{}", path_segment(id));
    let answer = client.get_typed::<Allocation>(&path, &[]).await;
    answer.map(|(alloc, _)| alloc).map_err(|e| Failure::because("Error querying allocation", &e))
}

/// The job's newest allocation, preferably a running one. An empty group matches all groups.
async fn of_job(client: &ApiClient, prefix: &str, group: &str) -> Result<AllocStub, Failure> {
    let job = find::job(client, prefix).await?;
    let client = client.in_namespace(&job.namespace);
    let path = format!("/v1/job/{}/allocations", path_segment(&job.id));
    let (allocs, _) = client
        .get_typed::<Vec<AllocStub>>(&path, &[])
        .await
        .map_err(|e| Failure::because("Error fetching allocations", &e))?;
    let newest = |running: bool| {
        allocs
            .iter()
            .filter(|alloc| group.is_empty() || alloc.task_group == group)
            .filter(|alloc| !running || alloc.client_status == ClientStatus::Running)
            .max_by_key(|alloc| alloc.create_index)
            .cloned()
    };
    newest(true).or_else(|| newest(false)).ok_or_else(|| {
        let of = if group.is_empty() { String::new() } else { format!(" and group {group}") };
        Failure::new(format!("Error fetching allocations: no allocations found for job {}{of}", job.id))
    })
}

/// Names of the tasks of an allocation's group, in the order of the job.
pub(crate) fn tasks(alloc: &Allocation) -> Vec<&str> {
    let tasks = crate::view::alloc::group(alloc).and_then(|group| group.tasks.as_ref());
    tasks.into_iter().flatten().filter_map(|task| task.name.as_deref()).collect()
}

/// The allocation's only task beside the proxies of the mesh. Fails if it has several.
pub(crate) fn only_task(alloc: &Allocation) -> Result<String, Failure> {
    let all = tasks(alloc);
    let own = Vec::from_iter(all.iter().copied().filter(|name| !name.starts_with("connect-proxy-")));
    match if own.len() == 1 { &own[..] } else { &all[..] } {
        [] => Err(Failure::new(format!(
            "Failed to validate task: could not find allocated task group {:?} in job {:?}",
            alloc.task_group, alloc.job_id
        ))),
        [only] => Ok((*only).to_owned()),
        several => Err(Failure::new(format!(
            "Allocation {:?} is running the following tasks:\n  * {}\n\nPlease specify the task.",
            crate::output::id(&alloc.id, false),
            several.join("\n  * ")
        ))),
    }
}

/// Fails unless the allocation has this task.
pub(crate) fn check_task(alloc: &Allocation, task: &str) -> Result<(), Failure> {
    let names = tasks(alloc);
    if names.contains(&task) {
        return Ok(());
    }
    Err(Failure::new(format!("Could not find task named: {task}, found:\n{}", names.join("\n"))))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_task_name_is_required_unless_there_is_only_one() {
        let alloc = |tasks: &[&str]| {
            Allocation {
            id: "5760a811-0000-0000-0000-000000000000".to_owned(),
            task_group: "g".to_owned(),
            job: api::json::from_value(&serde_json::json!({ "TaskGroups": [
                {"Name": "other", "Tasks": [{"Name": "x"}]},
                {"Name": "g", "Tasks": tasks.iter().map(|name| serde_json::json!({"Name": name})).collect::<Vec<_>>()},
            ]}))
            .unwrap(),
            ..Allocation::default()
        }
        };
        assert_eq!(only_task(&alloc(&["t"])), Ok("t".to_owned()));
        let two = alloc(&["a", "b"]);
        assert_eq!(
            only_task(&two).unwrap_err().message,
            "Allocation \"5760a811\" is running the following tasks:\n  * a\n  * b\n\nPlease specify the task."
        );
        assert_eq!(check_task(&two, "b"), Ok(()));
        assert_eq!(check_task(&two, "x").unwrap_err().message, "Could not find task named: x, found:\na\nb");
    }
}
