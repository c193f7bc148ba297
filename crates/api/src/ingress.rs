//! The syntax of the tag `https=HOST`, and of the list that gives hosts to namespaces. See `docs/internals/ingress.md`.

pub mod status;
mod tag;

use std::collections::{BTreeMap, BTreeSet};
use std::str::FromStr;

pub use model::ingress::{ACME_JOB, NAMESPACE, PROXY_JOB};
use model::job::Service;
use model::{Job, TaskGroup};
use sorting::Inserted;
pub use tag::{InvalidTag, LOGINS, Options, Tag, is_range, near_miss};

/// A host is part of the paths of variables, which have at most 128 bytes.
const HOST_BYTES_MAX: usize = 120;
const LABEL_BYTES_MAX: usize = 63;
const HOST_RULE: &str =
    "expected a DNS name in lower case such as shop.example.com, with at most 120 characters";

/// The host that a tag asks for, which may be malformed. `None` for other tags.
pub fn asked_host(tag: &str) -> Option<&str> {
    tag::place(tag)?.split('/').next()
}

/// The well-formed hosts that these tags ask for.
pub fn hosts(tags: &[String]) -> impl Iterator<Item = &str> {
    tags.iter().filter_map(|tag| asked_host(tag)).filter(|host| is_host(host))
}

/// The same hosts, each with its path if it has one.
pub fn places(tags: &[String]) -> impl Iterator<Item = &str> {
    tags.iter().filter(|tag| asked_host(tag).is_some_and(is_host)).filter_map(|tag| tag::place(tag))
}

pub fn is_host(text: &str) -> bool {
    text.contains('.') && is_domain(text)
}

fn is_domain(text: &str) -> bool {
    let is_label = |label: &str| {
        (1..=LABEL_BYTES_MAX).contains(&label.len())
            && label.trim_matches('-') == label
            && label.bytes().all(|byte| matches!(byte, b'a'..=b'z' | b'0'..=b'9' | b'-'))
    };
    let is_address = text.rsplit('.').next().is_some_and(|last| last.starts_with(char::is_numeric));
    text.len() <= HOST_BYTES_MAX && text.split('.').all(is_label) && !is_address
}

/// The services of a job's groups and tasks.
pub fn services(job: &Job) -> impl Iterator<Item = &Service> {
    job.task_groups.iter().flat_map(TaskGroup::all_services)
}

/// Names the tags that will get no route. Only a node knows the value of an interpolated one.
pub fn warnings(job: &Job) -> Vec<String> {
    let mut warnings = Vec::new();
    for service in services(job) {
        let lacks_label = service.port_label.bytes().all(|byte| byte.is_ascii_digit());
        let lists: [&[String]; 2] = [&service.tags, &service.canary_tags];
        let read: BTreeMap<_, _> = lists.into_iter().flat_map(Tag::all).inserted();
        for tag in lists.into_iter().flatten() {
            let read = read.get(tag.as_str());
            let Some(host) = asked_host(tag).or(read.map(|read| read.host.as_str())) else { continue };
            let fault = read.map_or_else(|| tag::fault_of_place(tag), |read| read.options.clone().err());
            let why = if let Some(fault) =
                fault.filter(|fault| *fault == InvalidTag::Apart || !tag.contains("${"))
            {
                fault.to_string()
            } else if lacks_label || !service.address.is_empty() {
                "a route needs the label of a port in \"port\", and no \"address\"".to_owned()
            } else {
                continue;
            };
            warnings.push(format!("service {:?} gets no route for the host {host:?}: {why}", service.name));
        }
    }
    warnings
}

/// Words such as `default` or `staging=a.example.com,*.b.example.com`. A bare namespace has the pattern `*`.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct AllowList {
    namespace_by_pattern: BTreeMap<String, String>,
}

#[derive(Debug, PartialEq, Eq, thiserror::Error)]
pub enum InvalidAllowList {
    #[error("{0:?} is not the name of a namespace")]
    Namespace(String),
    #[error("{0:?} is not a host: {HOST_RULE}, which may begin with \"*.\"")]
    Pattern(String),
    #[error("{first} and {second} both have the hosts {pattern:?}: list others for one, as in {second}=HOST")]
    Shared { pattern: String, first: String, second: String },
}

impl FromStr for AllowList {
    type Err = InvalidAllowList;

    fn from_str(text: &str) -> Result<Self, InvalidAllowList> {
        let mut namespace_by_pattern = BTreeMap::new();
        for word in text.split_whitespace() {
            let (namespace, patterns) = word.split_once('=').unwrap_or((word, "*"));
            if namespace.is_empty()
                || !namespace.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'-')
            {
                return Err(InvalidAllowList::Namespace(namespace.to_owned()));
            }
            for pattern in patterns.split(',').map(str::to_owned) {
                if !(pattern == "*" || is_host(&pattern) || pattern.strip_prefix("*.").is_some_and(is_domain))
                {
                    return Err(InvalidAllowList::Pattern(pattern));
                }
                let earlier = namespace_by_pattern.insert(pattern.clone(), namespace.to_owned());
                if let Some(first) = earlier.filter(|earlier| earlier != namespace) {
                    return Err(InvalidAllowList::Shared { pattern, first, second: namespace.to_owned() });
                }
            }
        }
        Ok(AllowList { namespace_by_pattern })
    }
}

impl AllowList {
    pub fn namespaces(&self) -> BTreeSet<&str> {
        self.namespace_by_pattern.values().map(String::as_str).inserted()
    }

    /// The namespace of the most specific pattern that covers the host.
    pub fn namespace_of(&self, host: &str) -> Option<&str> {
        let wildcards = host.match_indices('.').map(|(at, _)| format!("*{}", &host[at..]));
        let mut patterns = [host.to_owned()].into_iter().chain(wildcards).chain(["*".to_owned()]);
        patterns.find_map(|pattern| self.namespace_by_pattern.get(&pattern)).map(String::as_str)
    }
}
