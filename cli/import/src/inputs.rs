//! What a job reads from its cluster, and may not find in the other: variables and services.

use std::collections::{BTreeMap, BTreeSet};

use api::job::Job;
use api::services::ServiceRegistration;
use api::variables::VariableDecrypted;
use sorting::Inserted;

use super::cluster::Cluster;
use super::kind::{Kind, Listed};
use super::record::Record;
use super::{Clusters, Direction, Error, Name, job};
use commands::http::path_segment;

/// The variables whose items differ between the clusters, by name.
#[derive(Default)]
pub(super) struct Differences {
    /// The job reads them, and the cluster that it leaves has changed them since the import.
    pub(super) outdated: Vec<String>,
    /// Only the other cluster has changed them, or it is not certain that the job reads them.
    pub(super) others: Vec<String>,
}

pub(super) async fn variables(
    clusters: &Clusters,
    direction: Direction,
    record: &Record,
    name: &Name,
    job: &Job,
) -> Result<Differences, Error> {
    let Clusters { nomad, drover } = clusters;
    let (theirs, ours) = (Kind::Variable.list(nomad).await?, Kind::Variable.list(drover).await?);
    let (all, mut found): (BTreeSet<_>, _) =
        (theirs.keys().chain(ours.keys()).inserted(), Differences::default());
    // A template can compute a path.
    let may_read_any = templates(job).any(|template| template.contains("nomadVar"));
    for variable in all {
        let (theirs, ours, entry) =
            (theirs.get(variable), ours.get(variable), record.get(Kind::Variable, variable));
        let on_nomad = theirs.map(|listed| listed.index) != entry.map(|entry| entry.nomad);
        let on_drover = ours.map(|listed| listed.index) != entry.map(|entry| entry.drover);
        if !on_nomad && !on_drover {
            continue;
        }
        let is_read = reads(name, job, variable);
        let is_shared = variable.namespace == name.namespace && !variable.key.starts_with("nomad/jobs/");
        if (is_read || may_read_any && is_shared)
            && items_in(nomad, variable, theirs).await? != items_in(drover, variable, ours).await?
        {
            let is_outdated = is_read && if direction == Direction::ToDrover { on_nomad } else { on_drover };
            if is_outdated { &mut found.outdated } else { &mut found.others }.push(variable.to_string());
        }
    }
    Ok(found)
}

/// Names the other jobs whose services this one's templates look up in its own cluster.
pub(super) async fn services(cluster: &Cluster, name: &Name, job: &Job) -> Result<Vec<String>, Error> {
    let mut notes = BTreeSet::new();
    for service in looked_up(job) {
        let instances: Vec<ServiceRegistration> = cluster
            .find(&format!("/v1/service/{}", path_segment(service)), &name.query())
            .await?
            .unwrap_or_default();
        let owners = instances.iter().map(|instance| instance.job_id.as_str()).filter(|id| *id != name.key);
        notes.extend(owners.map(|owner| format!(
                "it reads the service {service:?} of job {owner:?}, and finds none while they are in different \
                 clusters; move that job first, and this one in the same command")));
    }
    Ok(Vec::from_iter(notes))
}

/// A variable that only holds a lock is like none.
async fn items_in(
    cluster: &Cluster,
    name: &Name,
    listed: Option<&Listed>,
) -> Result<BTreeMap<String, String>, Error> {
    let Some(listed) = listed else { return Ok(BTreeMap::new()) };
    let variable: VariableDecrypted = Kind::Variable.read(cluster, name, listed).await?.unwrap_or_default();
    Ok(variable.items.unwrap_or_default())
}

/// True for the job's own variables, and for those that a template or a `secret` block names or lists.
fn reads(name: &Name, job: &Job, variable: &Name) -> bool {
    let path = variable.key.as_str();
    let is_below =
        |prefix: &str| format!("{path}/").starts_with(&format!("{}/", prefix.trim_end_matches('/')));
    let is_meant = |literal: &str| {
        let (prefix, namespace) = literal.split_once('@').unwrap_or((literal, &name.namespace));
        namespace == variable.namespace
            && if prefix == "nomad/jobs" { prefix == path } else { is_below(prefix) }
    };
    let secrets = job::tasks(job).flat_map(|task| &task.secrets).map(|secret| secret.path.as_str());
    is_meant(&format!("nomad/jobs/{}", name.key))
        || arguments(job, "nomadVar").flatten().chain(secrets).any(is_meant)
}

fn looked_up(job: &Job) -> BTreeSet<&str> {
    // The name is the last argument, and a tag may precede it.
    let names = arguments(job, "nomadService ").filter_map(|all| all.last()?.rsplit('.').next());
    names.filter(|name| !name.is_empty()).inserted()
}

/// For each call of a function in the job's templates, the quoted texts that follow it or are piped into it.
fn arguments<'a>(job: &'a Job, function: &'a str) -> impl Iterator<Item = impl Iterator<Item = &'a str>> {
    let calls = templates(job)
        .flat_map(move |template| template.match_indices(function).map(|(at, _)| template.split_at(at)));
    calls.map(|(before, after)| {
        let piped =
            before.trim_end().strip_suffix('|').and_then(|pipeline| pipeline.rsplit(['{', '|']).next());
        let parts = after.split(['}', '|']).next().into_iter().chain(piped);
        parts.flat_map(|part| part.split(['"', '`']).skip(1).step_by(2))
    })
}

fn templates(job: &Job) -> impl Iterator<Item = &str> {
    job::tasks(job).flat_map(|task| &task.templates).map(|template| template.embedded_tmpl.as_str())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn templates_tell_what_a_job_reads() {
        let data =
            r#"{{ "key@b" | nomadVar }}{{ nomadVarList `all/` }}"x"{{ nomadService 1 (env "A") "tag.db" }}"#;
        let job = serde_json::json!({"TaskGroups": [{"Tasks": [{"Templates": [{"EmbeddedTmpl": data}]}]}]});
        let job = crate::cluster::decode(&job).unwrap();
        let name = |text: &str| Name { namespace: text[..1].to_owned(), key: text[2..].to_owned() };
        let is_read = |variable| reads(&name("a web"), &job, &name(variable));
        assert_eq!(["b key", "a all/one", "a nomad/jobs/web/g"].map(is_read), [true; 3]);
        assert_eq!(["a key", "a x", "a nomad/jobs/web2", "b nomad/jobs/web"].map(is_read), [false; 4]);
        assert_eq!(Vec::from_iter(looked_up(&job)), ["db"]);
    }
}
