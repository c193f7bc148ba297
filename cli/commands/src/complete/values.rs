//! Completion candidates for arguments and flag values: IDs from the cluster, and files.

use crate::args::General;
use crate::console::{client, environment};
use crate::context::Store;
use crate::definition::{AclObject, Completion};
use crate::http::ApiClient;
use api::acl;
use api::search::{SearchRequest, SearchResponse};
use serde::de::DeserializeOwned;
use std::path::Path;
use std::time::Duration;

/// Maximum time to block the shell per request.
const TIMEOUT: Duration = Duration::from_secs(2);
/// Maximum number of files to offer.
const FILES_MAX: usize = 1_000;

pub(super) async fn of_argument(
    completion: Option<Completion>,
    words: &[String],
    first: bool,
    last: &str,
) -> Vec<String> {
    match completion.unwrap_or(Completion::Nothing) {
        Completion::JobFiles => files(last, &[".hcl", ".nomad", ".json"]),
        Completion::Files => files(last, &[""]),
        // With `-job`, the argument names a job instead of an allocation.
        Completion::Ids(["allocs"]) if first && words.iter().any(|word| is_on(word, "job")) => {
            ids(&["jobs"], words, last).await
        }
        Completion::Ids(contexts) if first => ids(contexts, words, last).await,
        Completion::Acl(kind) if first => acl_objects(kind, words, last).await,
        Completion::Contexts if first => saved_contexts(last),
        Completion::Acl(_) | Completion::Contexts | Completion::Ids(_) | Completion::Nothing => Vec::new(),
    }
}

/// True if the word turns this switch on.
fn is_on(word: &str, switch: &str) -> bool {
    let rest = word.strip_prefix('-').and_then(|word| word.trim_start_matches('-').strip_prefix(switch));
    matches!(rest, Some("" | "=true"))
}

pub(super) async fn of_flag(flag: &str, words: &[String], last: &str) -> Vec<String> {
    match flag {
        "namespace" => ids(&["namespaces"], words, last).await,
        "context" => saved_contexts(last),
        "job" => ids(&["jobs"], words, last).await,
        "alloc" => ids(&["allocs"], words, last).await,
        "node" | "node-id" | "drain" | "lost-node" | "like" => ids(&["nodes"], words, last).await,
        "policy" => acl_objects(AclObject::Policy, words, last).await,
        "role-id" => acl_objects(AclObject::Role, words, last).await,
        "auth-method" | "method" => acl_objects(AclObject::AuthMethod, words, last).await,
        "node-pool" => ids(&["node_pools"], words, last).await,
        "var-file" | "ca-cert" | "ca-path" | "client-cert" | "client-key" | "config" => files(last, &[""]),
        _ => Vec::new(),
    }
}

fn saved_contexts(prefix: &str) -> Vec<String> {
    let mut names = Store::of(environment).and_then(|store| store.names()).unwrap_or_default();
    names.retain(|name| name.starts_with(prefix));
    names
}

/// Extracts the connection flags from a partial line.
fn general(words: &[String]) -> General {
    let given = |name: &str| {
        words.iter().enumerate().rev().find_map(|(at, word)| {
            let word = word.strip_prefix('-')?;
            match word.trim_start_matches('-').split_once('=') {
                Some((flag, value)) if flag == name => Some(value.to_owned()),
                None if word.trim_start_matches('-') == name => words.get(at + 1).cloned(),
                _ => None,
            }
        })
    };
    General {
        address: given("address"),
        context: given("context"),
        region: given("region"),
        namespace: given("namespace"),
        token: given("token"),
        ca_cert: given("ca-cert"),
        ca_path: given("ca-path"),
        client_cert: given("client-cert"),
        client_key: given("client-key"),
        tls_server_name: given("tls-server-name"),
        tls_skip_verify: words.iter().any(|word| is_on(word, "tls-skip-verify")),
        ..General::default()
    }
}

/// IDs with this prefix. An error or timeout ends the search.
async fn ids(contexts: &[&str], words: &[String], prefix: &str) -> Vec<String> {
    let Ok(client) = client(&general(words)) else { return Vec::new() };
    let mut found = Vec::new();
    for context in contexts {
        let body = SearchRequest { prefix: prefix.to_owned(), context: (*context).to_owned() };
        let asking = client.put::<_, SearchResponse>("/v1/search", &[], &body);
        let Ok(Ok((answer, _))) = tokio::time::timeout(TIMEOUT, asking).await else { return found };
        // The shell inserts what all offers begin with, so a list that was cut must not seem to have more in common.
        found.extend(answer.truncations.values().any(|is_cut| *is_cut).then(|| prefix.to_owned()));
        found.extend(answer.matches.into_values().flatten().flatten());
    }
    found
}

/// What the commands take to name the objects of this kind, as far as it has the prefix.
async fn acl_objects(kind: AclObject, words: &[String], prefix: &str) -> Vec<String> {
    let Ok(client) = &client(&general(words)) else { return Vec::new() };
    let mut all = match kind {
        AclObject::AuthMethod => listed(client, "auth-methods", |one: acl::AuthMethodStub| one.name).await,
        AclObject::BindingRule => listed(client, "binding-rules", |one: acl::BindingRuleStub| one.id).await,
        AclObject::Policy => listed(client, "policies", |one: acl::PolicyStub| one.name).await,
        AclObject::Role => listed(client, "roles", |one: acl::Role| one.id).await,
        AclObject::Token => listed(client, "tokens", |one: acl::TokenStub| one.accessor_id).await,
    };
    all.retain(|name| name.starts_with(prefix));
    all
}

async fn listed<T: DeserializeOwned>(client: &ApiClient, list: &str, name: fn(T) -> String) -> Vec<String> {
    match tokio::time::timeout(TIMEOUT, client.get_typed::<Vec<T>>(&format!("/v1/acl/{list}"), &[])).await {
        Ok(Ok((all, _))) => all.into_iter().map(name).collect(),
        _ => Vec::new(),
    }
}

/// Directories, and files with one of these endings, that have this prefix.
fn files(prefix: &str, endings: &[&str]) -> Vec<String> {
    let mut found = beside(prefix, endings);
    // bash puts a space after a single offer, so a directory comes with what it holds.
    if let [only] = found.as_slice()
        && only.ends_with('/')
    {
        found.extend(beside(only, endings));
    }
    found
}

/// What has the prefix, in the directory that it names.
fn beside(prefix: &str, endings: &[&str]) -> Vec<String> {
    let (directory, name) =
        prefix.rsplit_once('/').map_or(("", prefix), |(directory, name)| (directory, name));
    let at = match directory {
        "" if prefix.starts_with('/') => Path::new("/"),
        "" => Path::new("."),
        other => Path::new(other),
    };
    let at =
        at.strip_prefix("~").ok().zip(std::env::home_dir()).map_or(at.into(), |(rest, home)| home.join(rest));
    let before = &prefix[..prefix.len() - name.len()];
    let entries = std::fs::read_dir(at).into_iter().flatten().flatten();
    let offered = entries.filter_map(|entry| {
        let name = entry.file_name().into_string().ok().filter(|file_name| file_name.starts_with(name))?;
        if entry.path().is_dir() {
            return Some(format!("{before}{name}/"));
        }
        let fits = endings.iter().any(|ending| crate::user_file::has_ending(&name, ending));
        fits.then(|| format!("{before}{name}"))
    });
    // As with ids, a list that was cut has the prefix itself.
    offered
        .take(FILES_MAX + 1)
        .enumerate()
        .map(|(at, path)| if at < FILES_MAX { path } else { prefix.to_owned() })
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn connection_flags_are_extracted() {
        let words = |text: &str| text.split(' ').map(str::to_owned).collect::<Vec<_>>();
        let general =
            general(&words("-address http://a:1 --namespace=n -ca-cert=ca -tls-skip-verify -region=r"));
        assert_eq!((general.ca_cert.as_deref(), general.tls_skip_verify), (Some("ca"), true));
        assert_eq!(general.address.as_deref(), Some("http://a:1"));
        assert_eq!((general.namespace.as_deref(), general.region.as_deref()), (Some("n"), Some("r")));
    }

    #[test]
    fn directories_and_job_files_are_offered() {
        let dir = tempfile::tempdir().unwrap();
        for name in ["a.nomad.hcl", "a.txt"] {
            std::fs::write(dir.path().join(name), "").unwrap();
        }
        std::fs::create_dir(dir.path().join("sub")).unwrap();
        let prefix = format!("{}/", dir.path().display());
        assert_eq!(files(&prefix, &[""]).len(), 3);
        let files = |prefix: &str| files(prefix, &[".hcl"]);
        let mut found = files(&prefix);
        found.sort();
        assert_eq!(found, [format!("{prefix}a.nomad.hcl"), format!("{prefix}sub/")]);
        std::fs::write(dir.path().join("sub/b.hcl"), "").unwrap();
        assert_eq!(files(&format!("{prefix}su")), [format!("{prefix}sub/"), format!("{prefix}sub/b.hcl")]);
        assert!(files("no/such/directory/").is_empty());
        let many = Vec::from_iter((0..FILES_MAX * 2).map(|number| format!("{prefix}{number}.hcl")));
        many.iter().for_each(|path| std::fs::write(path, "").unwrap());
        assert!(many.iter().step_by(100).all(|path| files(path) == [path.clone()]));
        assert!(files(&prefix).contains(&prefix));
    }

    #[tokio::test]
    async fn without_a_cluster_there_are_no_ids() {
        let words = vec!["-address=http://127.0.0.1:1".to_owned()];
        let jobs = Some(Completion::Ids(&["jobs"]));
        assert!(of_argument(jobs, &words, true, "").await.is_empty());
        assert!(of_argument(jobs, &["abc".to_owned()], false, "/bin").await.is_empty());
    }
}
