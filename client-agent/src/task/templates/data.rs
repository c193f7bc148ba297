//! The data source of a task's templates: its environment, its files and query results from the servers.

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::sync::Arc;

use ::template::{Backends, Instance, NodeQuery, Query, Remote, Source, Variable};
use jiff::Timestamp;
use proto::v1::{self, Told};
use sha2::{Digest, Sha256};
use sorting::{Inserted, SliceOrder};
use workdir::Dir;

use super::remote::RemoteData;
use super::site::Site;
use crate::clock::now_ns;
use crate::task::interpolate::Budget;

pub(super) struct Data<'a> {
    pub(super) site: &'a Site,
    pub(super) tree: &'a Dir,
    pub(super) told: &'a BTreeMap<Query, Arc<Told>>,
    pub(super) remote: &'a RemoteData,
    /// Treat a result as outdated if it lacks the allocation's own services, which are being registered.
    pub(super) expects: bool,
    /// Takes in the files that the template reads.
    pub(super) files: RefCell<Sha256>,
}

impl Data<'_> {
    /// SHA-256 of the files that were read and of these answers.
    pub(super) fn digest(&self, queries: &BTreeSet<Query>, remotes: &BTreeSet<Remote>) -> [u8; 32] {
        let mut digest = self.files.borrow().clone();
        for query in queries {
            digest.update(match query {
                Query::Variable { namespace, path } => format!("{:?}", self.variable(namespace, path)),
                Query::Variables { namespace, prefix } => format!("{:?}", self.variables(namespace, prefix)),
                Query::Service { namespace, name } => format!("{:?}", self.service(namespace, name)),
                Query::Services { namespace } => format!("{:?}", self.services(namespace)),
                Query::Nodes(query) => format!("{:?}", self.nodes(query)),
                Query::Catalog(_) => String::new(),
            });
        }
        for answer in remotes.iter().filter_map(|remote| self.remote.answers.get(remote)) {
            digest.update(answer.as_ref().as_ref().map(ToString::to_string).unwrap_or_default());
        }
        digest.finalize().into()
    }

    fn read(&self, path: &str) -> Result<Vec<u8>, String> {
        let place = match self.site.locate_full(path) {
            Err(_) if self.site.settings.disable_file_sandbox => {
                return read_any(path.as_ref()).map_err(|error| format!("{path}: {error}"));
            }
            place => place?,
        };
        self.tree.read(&place).map_err(|error| match error.kind() {
            std::io::ErrorKind::NotFound => {
                format!("failed to resolve target path: lstat {path}: no such file or directory")
            }
            _ => format!("{path}: {}", super::files::explain(&error)),
        })
    }
}

impl Source for Data<'_> {
    fn environment(&self, name: &str) -> Option<String> {
        self.site.variables(&Budget::default()).resolve(name).map(String::from)
    }

    fn backends(&self) -> Backends {
        self.remote.backends
    }

    fn remote(&self, request: &Remote) -> Option<Result<serde_json::Value, String>> {
        self.remote.answers.get(request).map(|answer| (**answer).clone())
    }

    fn now(&self) -> Timestamp {
        Timestamp::from_nanosecond(i128::from(now_ns())).unwrap_or_default()
    }

    fn file(&self, path: &str) -> Result<Vec<u8>, String> {
        let bytes = self.read(path)?;
        if !self.site.locate_full(path).is_ok_and(|place| self.site.token_files.contains(&place)) {
            self.files.borrow_mut().update(Sha256::digest(&bytes));
        }
        Ok(bytes)
    }

    fn addresses(&self, pipeline: &str) -> Result<String, String> {
        // The text before the action makes an empty selection valid, which in a configuration it is not.
        let text = runtime::network::render(&format!("={{{{ {pipeline} }}}}"))?;
        Ok(text.strip_prefix('=').unwrap_or(&text).to_owned())
    }

    fn variable(&self, namespace: &str, path: &str) -> Option<Option<Variable>> {
        let query = Query::Variable { namespace: namespace.to_owned(), path: path.to_owned() };
        Some(self.told.get(&query)?.variables.first().map(|found| variable(namespace, found)))
    }

    fn variables(&self, namespace: &str, prefix: &str) -> Option<Vec<Variable>> {
        let query = Query::Variables { namespace: namespace.to_owned(), prefix: prefix.to_owned() };
        Some(self.told.get(&query)?.variables.iter().map(|found| variable(namespace, found)).collect())
    }

    fn service(&self, namespace: &str, name: &str) -> Option<Vec<Instance>> {
        let query = Query::Service { namespace: namespace.to_owned(), name: name.to_owned() };
        let found = &self.told.get(&query)?.instances;
        let own = || found.iter().any(|found| found.alloc_id == self.site.alloc);
        let complete = !self.expects || !self.site.services.contains(name) || own();
        complete.then(|| found.iter().map(instance).collect())
    }

    fn nodes(&self, query: &NodeQuery) -> Option<Result<serde_json::Value, String>> {
        // This needs no server.
        if matches!(query, NodeQuery::MayHaveLeaf(name) if self.site.mesh_names.contains(name)) {
            return Some(Ok(true.into()));
        }
        Some(super::remote::nodes(self.told.get(&Query::Nodes(query.clone()))?))
    }

    fn services(&self, namespace: &str) -> Option<BTreeMap<String, Vec<String>>> {
        let query = Query::Services { namespace: namespace.to_owned() };
        let found = &self.told.get(&query)?.instances;
        let known = |name: &String| found.iter().any(|found| found.name == *name);
        let complete = !self.expects || self.site.services.iter().all(known);
        complete.then(|| found.iter().map(|found| (found.name.clone(), instance(found).tags)).inserted())
    }
}

fn variable(namespace: &str, found: &v1::VariableFound) -> Variable {
    Variable {
        namespace: namespace.to_owned(),
        path: found.path.clone(),
        create_index: found.create_index,
        modify_index: found.modify_index,
        create_time: found.create_time,
        modify_time: found.modify_time,
        items: found.items.clone().into_iter().inserted(),
    }
}

fn instance(found: &v1::Instance) -> Instance {
    let mut found = found.clone();
    // Templates always see sorted tags.
    found.tags.order();
    Instance {
        id: found.id,
        name: found.name,
        node: found.node_id,
        node_name: found.node_name,
        node_address: found.node_address,
        datacenter: found.datacenter,
        address: found.address,
        port: found.port,
        tags: found.tags,
        meta: found.meta.into_iter().inserted(),
        job: found.job_id,
        alloc: found.alloc_id,
        status: found.status,
        passing_weight: found.passing_weight.max(1).into(),
        warning_weight: found.warning_weight.max(1).into(),
        tagged_addresses: found
            .tagged_addresses
            .into_iter()
            .map(|one| (one.tag, (one.host, one.port)))
            .inserted(),
        ..Instance::default()
    }
}

/// Reads a regular file anywhere on the machine.
#[expect(clippy::disallowed_methods, reason = "the operator has turned the sandbox off")]
pub(super) fn read_any(path: &Path) -> std::io::Result<Vec<u8>> {
    Dir::open_trusted(Path::new("/"))?.into_root().read(std::path::absolute(path)?)
}
