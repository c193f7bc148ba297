//! Reads Nomad's jobs, and judges each as Drover's servers and nodes would.

use api::allocations::AllocStub;
use api::job::Job;
use api::jobs::JobStub;
use commands::http::{Whole, path_segment};
use futures::StreamExt;
use model::job::Template;
use model::{ClientStatus, Task, TaskGroup};

use super::dependents::{self, Ports};
use super::verdict::{Finding, Verdict};
use super::{AT_ONCE, closed, failed};
use crate::cluster::{Cluster, decode};
use crate::error::one_line;
use crate::{Error, Name, contents, job, keys, obstacles};

pub(super) async fn check(nomad: &Cluster, ports: &Ports, has_acls: bool, verdict: &mut Verdict) {
    let listed: Vec<JobStub> = match nomad.list("/v1/jobs", &[("namespace", "*")]).await {
        Ok(listed) => listed,
        Err(error) => return verdict.add("the list of jobs", "", [failed(&error)]),
    };
    let moving = listed.iter().filter(|stub| job::left_out(&job::outline(stub)).is_none());
    let reads = moving.map(|stub| async move {
        let name = Name { namespace: stub.namespace.clone(), key: stub.id.clone() };
        let found = async {
            let shown: Whole<Job> = nomad.get(&name.job_path(""), &name.query()).await?;
            let (closed, outline) = closed::of_job(&name, shown.json(), has_acls);
            Ok::<_, Error>(([findings(nomad, &name, &shown, ports).await?, closed].concat(), outline))
        };
        (name.to_string(), found.await)
    });
    let (mut reads, mut outlines) = (futures::stream::iter(reads).buffered(AT_ONCE), Vec::new());
    while let Some((name, found)) = reads.next().await {
        match found {
            Ok((found, outline)) => {
                verdict.count("job");
                verdict.add("job", &name, found);
                outlines.push(outline);
            }
            Err(error) => verdict.add("job", &name, [failed(&error)]),
        }
    }
    let evictions = super::evictions(nomad, has_acls).await.unwrap_or_else(|error| {
        verdict.add("the scheduler's configuration", "", [failed(&error)]);
        closed::Evictions::default()
    });
    closed::of_jobs(&outlines, &evictions, verdict);
}

async fn findings(
    nomad: &Cluster,
    name: &Name,
    shown: &Whole<Job>,
    ports: &Ports,
) -> Result<Vec<Finding>, Error> {
    let job: Job = decode(&job::for_drover(shown.json(), false))?;
    let notes = keys::of_nomad(shown).into_iter().chain(obstacles::cautions(&job).map(str::to_owned));
    let mut found = Vec::from_iter(notes.map(Finding::differs));
    found.extend(obstacles::of_tasks(&job).into_iter().chain(contents::of_job(&job)).map(Finding::stops));
    found.extend(dependents::of_job(shown.json(), ports));
    let refused = |fault: &String| Finding::stops(obstacles::advised(&one_line(fault), false));
    let job = match job.into_model() {
        Ok(job) => job,
        Err(faults) => return Ok(found.into_iter().chain(faults.lines().iter().map(refused)).collect()),
    };
    // The limits are keys of the configuration, which Drover takes over.
    let faults = job.validate_up_to(i64::from(i16::MAX), i64::from(i32::MAX)).err().unwrap_or_default();
    found.extend(faults.lines().iter().chain(&job.incomplete()).map(refused));
    found.extend(
        job.needs_consul().iter().map(|fault| Finding::stops(obstacles::advised(&one_line(fault), true))),
    );
    for group in &job.task_groups {
        for task in &group.tasks {
            found.extend(task.artifacts.iter().filter(|one| contents::is_computed(&one.getter_source)).map(|_| {
                Finding::unread(format!(
                    "task {:?}: a variable gives the source of an artifact; see that it is of a kind that Drover has",
                    task.name
                ))
            }));
            for template in task.templates.iter().filter(|template| !template.source_path.is_empty()) {
                found.extend(match source(nomad, name, group, task, template).await {
                    Ok(text) => {
                        let refused = contents::of_template(task, template, &text).into_iter().map(Finding::stops);
                        refused.chain(dependents::of_text(&text, ports)).collect()
                    }
                    Err(why) => vec![Finding::unread(format!(
                        "task {:?}: the template {:?} is a file, and {why}; look in it for functions that Drover refuses",
                        task.name, template.source_path
                    ))],
                });
            }
        }
    }
    Ok(found)
}

/// The text of a template that is not part of the job, from an allocation that runs.
async fn source(
    nomad: &Cluster,
    name: &Name,
    group: &TaskGroup,
    task: &Task,
    template: &Template,
) -> Result<String, String> {
    let unread = |error: Error| format!("it cannot be read ({error})");
    let allocs: Vec<AllocStub> =
        nomad.list(&name.job_path("/allocations"), &name.query()).await.map_err(unread)?;
    let running = allocs
        .iter()
        .filter(|alloc| alloc.task_group == group.name && alloc.client_status == ClientStatus::Running);
    let alloc = running.max_by_key(|alloc| alloc.job_version).ok_or("no allocation runs that has it")?;
    let path = match template.source_path.strip_prefix("${NOMAD_ALLOC_DIR}") {
        Some(shared) => format!("alloc{shared}"),
        None => format!("{}/{}", task.name, template.source_path.replace("${NOMAD_TASK_DIR}", "local")),
    };
    let query = [("namespace", name.namespace.as_str()), ("path", &path)];
    nomad.text(&format!("/v1/client/fs/cat/{}", path_segment(&alloc.id)), &query).await.map_err(unread)
}
