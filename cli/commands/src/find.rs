//! Resolves ID prefixes to jobs, allocations and nodes, and names to nodes.
//!
//! Lookups use the list endpoints, as in Nomad, so a short ID works wherever a full one does. An ambiguous prefix is an
//! error that lists the matches.

mod node;

pub(crate) use node::named as nodes_named;

use model::shell::drover;
pub(crate) use node::NODE_NOTE;
pub use node::node;
use node::node_id_if_named;

use crate::console::Failure;
use crate::http::{ApiClient, HttpError, path_segment};
use crate::view;
use api::allocations::AllocStub;
use api::job::Job;
use api::jobs::JobStub;
use api::search::{SearchRequest, SearchResponse};

/// Minimum prefix length. Shorter prefixes match too much.
const PREFIX_MIN: usize = 2;
/// How many matches of an ambiguous prefix are shown.
const MATCHES_MAX: usize = 20;

/// Finds the job with this prefix. An exact match wins. For a token that may not list jobs, the prefix is the whole ID,
/// and the result has only ID, namespace and type.
pub async fn job(client: &ApiClient, prefix: &str) -> Result<JobStub, Failure> {
    let Some(mut jobs) = jobs(client, prefix).await? else {
        return unlisted_job(client, prefix).await;
    };
    let all_namespaces = client.connection().namespace == "*";
    if jobs.is_empty() {
        return Err(in_other_namespace(client, prefix).await.unwrap_or_else(|| no_job(prefix)));
    }
    let exact = jobs[0].id == prefix && !(all_namespaces && jobs.get(1).is_some_and(|job| job.id == prefix));
    if jobs.len() > 1 && !exact {
        let table = first_rows(&view::job::list(&jobs, all_namespaces));
        return Err(Failure::new(format!("Prefix {prefix:?} matched multiple jobs\n\n{table}")));
    }
    Ok(jobs.swap_remove(0))
}

/// The jobs with this prefix; `None` if the token may not list them. With the namespace `*` that is an error, because
/// only the list can tell in which namespace a job is.
pub async fn jobs(client: &ApiClient, prefix: &str) -> Result<Option<Vec<JobStub>>, Failure> {
    match client.get_typed::<Vec<JobStub>>("/v1/jobs", &[("prefix", prefix)]).await {
        Ok((jobs, _)) => Ok(Some(jobs)),
        Err(error) if error.is_forbidden() && client.connection().namespace != "*" => Ok(None),
        Err(error) => Err(Failure::because(&format!("Error querying job prefix {prefix:?}"), &error)),
    }
}

/// Takes `id` for a job's whole ID. If the token may not read the job either, the type stays empty, and the command's
/// own request shows whether the job exists.
pub async fn unlisted_job(client: &ApiClient, id: &str) -> Result<JobStub, Failure> {
    let kind = match client.get_typed::<Job>(&format!("/v1/job/{}", path_segment(id)), &[]).await {
        Ok((job, _)) => job.kind.unwrap_or_default(),
        Err(error) if error.is_forbidden() => String::new(),
        Err(error) if error.is_not_found() => return Err(no_job(id)),
        Err(error) => return Err(Failure::because("Error querying job", &error)),
    };
    let namespace = match client.connection().namespace.as_str() {
        "" => model::id::DEFAULT_NAMESPACE,
        given => given,
    };
    Ok(JobStub { id: id.to_owned(), namespace: namespace.to_owned(), kind, ..JobStub::default() })
}

/// Scripts get Nomad's message alone. The list has only the jobs that the token may see.
async fn in_other_namespace(client: &ApiClient, id: &str) -> Option<Failure> {
    std::io::IsTerminal::is_terminal(&std::io::stderr()).then_some(())?;
    let found = jobs(&client.in_namespace("*"), id).await.ok()??.into_iter().find(|job| job.id == id)?;
    Some(Failure::new(format!("The job {id:?} is in another namespace. Add -namespace={}", found.namespace)))
}

fn no_job(prefix: &str) -> Failure {
    Failure::new(format!("No job(s) with prefix or ID {prefix:?} found"))
}

/// Finds the allocation with this prefix. If the prefix is a job's ID instead, the error says so.
pub async fn alloc(
    client: &ApiClient,
    prefix: &str,
    verbose: bool,
    now_ns: i64,
) -> Result<AllocStub, Failure> {
    let advice = format!("`{}` lists its allocations.", drover("job allocs").argument(prefix));
    alloc_with_advice(client, prefix, verbose, now_ns, &advice).await
}

/// Like [`alloc`], with the sentence that tells a user who has named a job what to do.
pub async fn alloc_with_advice(
    client: &ApiClient,
    prefix: &str,
    verbose: bool,
    now_ns: i64,
    advice: &str,
) -> Result<AllocStub, Failure> {
    long_enough(prefix)?;
    let answer = client.get_typed::<Vec<AllocStub>>("/v1/allocations", &[("prefix", even(prefix))]).await;
    let found_none = answer.as_ref().map_or_else(may_reject_prefix, |(allocs, _)| allocs.is_empty());
    if found_none && jobs(client, prefix).await.ok().flatten().iter().flatten().any(|job| job.id == prefix) {
        return Err(Failure::new(format!("{prefix:?} is a job, not an allocation. {advice}")));
    }
    let (mut allocs, _) = answer.map_err(|e| Failure::because("Error querying allocation", &e))?;
    if allocs.is_empty() {
        return Err(Failure::new(format!("No allocation(s) with prefix or id {prefix:?} found")));
    }
    if allocs.len() > 1 {
        let table = first_rows(&view::alloc::list(&allocs, verbose, now_ns));
        return Err(Failure::new(format!("Prefix matched multiple allocations\n\n{table}")));
    }
    Ok(allocs.swap_remove(0))
}

/// Searches all kinds of objects. Returns the search context and the full ID. An exact match wins, and a node's name
/// wins over the beginning of a generated ID.
pub async fn anything(client: &ApiClient, id: &str) -> Result<(String, String), Failure> {
    let body = SearchRequest { prefix: id.to_owned(), context: "all".to_owned() };
    let (answer, _) = client
        .put::<_, SearchResponse>("/v1/search", &[], &body)
        .await
        .map_err(|e| Failure::because("Error querying search with id", &e))?;
    let matches: Vec<(String, Vec<String>)> =
        answer.matches.into_iter().filter_map(|(kind, found)| Some((kind, found?))).collect();
    let generated = |kind: &str| ["allocs", "deployment", "evals", "nodes"].contains(&kind);
    if matches.iter().all(|(kind, found)| found.is_empty() || generated(kind))
        && let Some(node) = node_id_if_named(client, id).await?
    {
        return Ok(("nodes".to_owned(), node));
    }
    one_of(matches, id)
}

fn one_of(mut matches: Vec<(String, Vec<String>)>, id: &str) -> Result<(String, String), Failure> {
    matches.retain(|(_, found)| !found.is_empty());
    let exact: Vec<usize> = (0..matches.len()).filter(|at| matches[*at].1[0] == id).collect();
    match (exact.as_slice(), matches.as_mut_slice()) {
        ([at], _) => {
            let (kind, mut found) = matches.swap_remove(*at);
            Ok((kind, found.swap_remove(0)))
        }
        ([], []) => Err(Failure::new(format!("Unable to resolve ID: {id:?}"))),
        ([], [(kind, found)]) if found.len() == 1 => Ok((std::mem::take(kind), found.swap_remove(0))),
        _ => Err(Failure::new(several(&matches, id))),
    }
}

fn several(matches: &[(String, Vec<String>)], id: &str) -> String {
    let mut text = format!("Multiple matches found for id {id:?}");
    for (kind, found) in matches {
        let mut title = kind.clone();
        title[..1].make_ascii_uppercase();
        text.push_str(&format!("\n\n{title}:\n{}", crate::output::visible(&found.join(", "))));
    }
    text
}

/// Rewords an error of `node` for the commands that modify nodes.
pub fn or_id(failure: Failure) -> Failure {
    Failure { message: failure.message.replace("with prefix \"", "with prefix or id \""), ..failure }
}

/// The index of the exact match, or of the only match.
pub fn exact_or_only<T>(found: &[T], exact: impl Fn(&T) -> bool) -> Option<usize> {
    let only = (found.len() == 1).then_some(0);
    found.iter().position(exact).or(only)
}

/// The one of `ids` that begins with `given`. Without a match it is `given`, so that the servers say what is wrong.
///
/// # Errors
/// Several match. `plural` names them.
pub(crate) fn whole_id(given: &str, mut ids: Vec<String>, plural: &str) -> Result<String, Failure> {
    ids.retain(|id| given.len() >= PREFIX_MIN && id.starts_with(given));
    if ids.len() > 1 {
        let table = first_rows(&format!("ID\n{}", ids.join("\n")));
        return Err(Failure::new(format!("Prefix matched multiple {plural}\n\n{table}")));
    }
    Ok(ids.pop().unwrap_or_else(|| given.to_owned()))
}

/// Cuts a table of matches, which has one line of headings.
pub(crate) fn first_rows(table: &str) -> String {
    match table.match_indices('\n').nth(MATCHES_MAX) {
        Some((end, _)) => format!("{}\n(results may be truncated)", &table[..end]),
        None => table.to_owned(),
    }
}

/// Whether the error may only mean that no ID can begin with the prefix. As in Nomad, the lists answer that with 500.
fn may_reject_prefix(error: &HttpError) -> bool {
    matches!(error, HttpError::Status { code: 500, .. })
}

fn long_enough(prefix: &str) -> Result<(), Failure> {
    if prefix.chars().count() < PREFIX_MIN {
        return Err(Failure::new("Identifier must contain at least two characters."));
    }
    Ok(())
}

/// Drops the last digit of an odd-length prefix, because the API matches whole bytes.
pub(crate) fn even(prefix: &str) -> &str {
    let digits = prefix.bytes().filter(|byte| *byte != b'-').count();
    if digits % 2 == 0 || !prefix.is_ascii() {
        return prefix;
    }
    prefix.get(..prefix.len() - 1).unwrap_or(prefix)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_exact_match_wins_over_longer_ones() {
        let of = |matches: &[(&str, &[&str])], id| {
            let owned = |found: &[&str]| found.iter().map(|one| (*one).to_owned()).collect::<Vec<_>>();
            let matches = matches.iter().map(|(kind, found)| ((*kind).to_owned(), owned(found))).collect();
            one_of(matches, id).map_err(|failure| failure.message)
        };
        let jobs = ("jobs".to_owned(), "a".to_owned());
        assert_eq!(of(&[("jobs", &["a", "ab"]), ("nodes", &["ab"])], "a"), Ok(jobs.clone()));
        assert_eq!(of(&[("jobs", &["a"]), ("nodes", &[])], ""), Ok(jobs));
        assert_eq!(of(&[("vars", &[])], "x"), Err("Unable to resolve ID: \"x\"".to_owned()));
        assert_eq!(
            of(&[("namespaces", &["default"]), ("node_pools", &["default"])], "default"),
            Err("Multiple matches found for id \"default\"\n\nNamespaces:\ndefault\n\nNode_pools:\ndefault"
                .to_owned())
        );
        assert_eq!(
            of(&[("jobs", &["ab", "ac"])], "a"),
            Err("Multiple matches found for id \"a\"\n\nJobs:\nab, ac".to_owned())
        );
    }

    #[test]
    fn odd_digits_are_dropped() {
        for (given, used) in [
            ("7af", "7a"),
            ("7afa3cc9-", "7afa3cc9-"),
            ("7afa3cc9-1", "7afa3cc9-"),
            ("zz", "zz"),
            ("é7a", "é7a"),
        ] {
            assert_eq!(super::even(given), used);
        }
    }
}
