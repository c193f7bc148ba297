//! What a route requires of its caller. Every row of the route table names one rule.
//!
//! A list of capabilities means any one of them. Handlers then show only objects for which [`Request::allows`] holds.

use acl::Capability::{AllocExec, AllocNodeExec, ReadJob};
use acl::{Capability, Right, Rights, Scope};
use model::{Allocation, NodeId};
use state::State;

use crate::requests::caller::{Caller, Identity};
use crate::requests::message::Request;
use crate::requests::message::namespace_or_default;

/// Drivers that give a task a file system of its own. A shell in any other task is a shell on the node.
const ISOLATING_DRIVERS: [&str; 4] = ["docker", "exec", "java", "podman"];

#[derive(Debug)]
pub enum Rule {
    /// The token is not looked at, and the handler sees a caller without rights.
    Public,
    /// Any valid caller. The use case decides, because the answer depends on the body or on each object.
    InHandler,
    Management,
    /// A block without a label, such as `node`.
    Cluster(Scope, Capability),
    /// In the request's namespace; for `*`, in at least one.
    Namespace(&'static [Capability]),
    /// Like `Namespace`, but `*` is open to all and may list nothing.
    NamespaceOrAll(&'static [Capability]),
    /// In at least one namespace. The handler asks again for each namespace that the body names.
    NamespaceInBody(&'static [Capability]),
    /// `read-job`, or a workload identity.
    Services,
    /// In the namespace of the allocation in the path.
    Alloc(&'static [Capability]),
    /// `alloc-exec`, and `alloc-node-exec` too for a task without isolation.
    Exec,
    /// `read-job` in the namespace of the evaluation in the path.
    ReadEval,
    ReadDeployment,
    ChangeDeployment(&'static [Capability]),
    /// On the node pool in the path.
    Pool(Capability),
    /// On the variable in the path.
    Variable(Capability),
    Both(&'static Rule, &'static Rule),
    /// Also open to a client agent, for its own node and the predecessors of its allocations.
    OrAgent(&'static Rule),
    /// Also open to servers.
    OrServer(&'static Rule),
    /// Open to servers and management tokens.
    Server,
}

/// Ordered from the least to the most that a caller gets.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Verdict {
    Denied,
    /// The object is unknown, or in a namespace where the caller has no right at all. The handler finds neither.
    Hidden,
    Allowed,
}

impl Rule {
    /// What an object's namespace must grant for a handler to show the object.
    pub(super) fn capabilities(&self) -> &'static [Capability] {
        match self {
            Rule::Namespace(any)
            | Rule::NamespaceOrAll(any)
            | Rule::NamespaceInBody(any)
            | Rule::Alloc(any)
            | Rule::ChangeDeployment(any) => any,
            Rule::Exec => &[AllocExec],
            Rule::Both(rule, _) | Rule::OrAgent(rule) | Rule::OrServer(rule) => rule.capabilities(),
            _ => &[ReadJob],
        }
    }

    pub(super) fn decide(&self, state: &State, caller: &Caller, request: &Request, subject: &str) -> Verdict {
        let (rights, namespace) = (&caller.rights, namespace_or_default(request.namespace()));
        let inner = |rule: &Rule| rule.decide(state, caller, request, subject);
        let alloc = || subject.parse().ok().and_then(|id| state.alloc(id));
        let deployment = || Some(&state.deployment(subject.parse().ok()?)?.namespace);
        let object = |of, may_ask| on_object(rights, of, self.capabilities(), may_ask);
        let allowed = match (self, &caller.identity) {
            _ if rights.is_management() => true,
            (Rule::OrAgent(_), Identity::Agent { node, .. }) => concerns(state, *node, subject),
            (Rule::Server | Rule::OrServer(_), Identity::Server { .. }) => true,
            (_, Identity::Agent { .. } | Identity::Server { .. }) | (Rule::Management | Rule::Server, _) => {
                false
            }
            (Rule::Public | Rule::InHandler, _) => true,
            (Rule::Cluster(scope, capability), _) => rights.cluster(*scope, *capability),
            (Rule::Namespace(any), _) => rights.namespace(namespace, any),
            (Rule::NamespaceOrAll(any), _) => namespace == "*" || rights.namespace(namespace, any),
            (Rule::NamespaceInBody(any), _) => rights.namespace("*", any),
            (Rule::Services, _) => namespace == "*" || rights.services(namespace),
            (Rule::Pool(capability), _) => rights.named(Scope::NodePool, subject, *capability),
            (Rule::Variable(capability), _) => rights.variable(namespace, subject, *capability),
            (Rule::Both(first, second), _) => return inner(first).min(inner(second)),
            (Rule::OrAgent(rule) | Rule::OrServer(rule), _) => return inner(rule),
            (Rule::Exec, _) if !alloc().is_some_and(|alloc| is_isolated(alloc, request.param("task"))) => {
                return inner(&Rule::Both(&Rule::Alloc(&[AllocExec]), &Rule::Alloc(&[AllocNodeExec])));
            }
            (Rule::Alloc(_) | Rule::Exec, _) => return object(alloc().map(|alloc| &alloc.namespace), true),
            (Rule::ReadEval, _) => {
                let eval = subject.parse().ok().and_then(|id| state.eval(id));
                return object(eval.map(|eval| &eval.namespace), rights.namespace(namespace, &[ReadJob]));
            }
            (Rule::ReadDeployment, _) => {
                return object(deployment(), rights.namespace(namespace, &[ReadJob]));
            }
            (Rule::ChangeDeployment(_), _) => {
                return object(deployment(), rights.anything_in(Scope::Namespace, namespace));
            }
        };
        if allowed { Verdict::Allowed } else { Verdict::Denied }
    }

    /// What the request's caller lacks. It does not say where an object is, nor whether there is one.
    pub fn missing(&self, state: &State, request: &Request, subject: &str) -> String {
        let namespace = namespace_or_default(request.namespace());
        let of_two = |first: &Rule, second: &Rule| {
            let passes = first.decide(state, &request.caller, request, subject) == Verdict::Allowed;
            if passes { second } else { first }.missing(state, request, subject)
        };
        let right = match self {
            Rule::Public | Rule::InHandler => return "an ACL token".to_owned(),
            Rule::Management | Rule::Server => Right::Management,
            Rule::Cluster(scope, capability) => Right::Cluster(*scope, *capability),
            Rule::Namespace(_) | Rule::NamespaceOrAll(_) | Rule::Services => {
                Right::In(namespace, self.capabilities())
            }
            Rule::Pool(capability) => Right::Named(Scope::NodePool, subject, *capability),
            Rule::Variable(capability) => Right::Variable(namespace, subject, *capability),
            Rule::Both(first, second) => return of_two(first, second),
            Rule::Exec => return of_two(&Rule::Alloc(&[AllocExec]), &Rule::Alloc(&[AllocNodeExec])),
            Rule::OrAgent(rule) | Rule::OrServer(rule) => return rule.missing(state, request, subject),
            Rule::NamespaceInBody(_)
            | Rule::Alloc(_)
            | Rule::ReadEval
            | Rule::ReadDeployment
            | Rule::ChangeDeployment(_) => {
                return format!("{} in the object's namespace", Capability::either(self.capabilities()));
            }
        };
        right.to_string()
    }
}

/// Decides about an object that is found by id. `may_ask` says whether the caller is told "not found" or "denied".
fn on_object(rights: &Rights, namespace: Option<&String>, any: &[Capability], may_ask: bool) -> Verdict {
    match namespace.filter(|namespace| rights.anything_in(Scope::Namespace, namespace)) {
        Some(namespace) if rights.namespace(namespace, any) => Verdict::Allowed,
        None if may_ask => Verdict::Hidden,
        _ => Verdict::Denied,
    }
}

/// Without a task's name, every task must be isolated.
fn is_isolated(alloc: &Allocation, name: &str) -> bool {
    let isolated =
        |task: &model::Task| task.needed_driver().is_none_or(|driver| ISOLATING_DRIVERS.contains(&driver));
    alloc.group().is_some_and(|group| {
        group
            .tasks
            .iter()
            .find(|task| task.name == name)
            .map_or_else(|| group.tasks.iter().all(isolated), isolated)
    })
}

fn concerns(state: &State, node: NodeId, subject: &str) -> bool {
    match subject.parse().ok().filter(|id| state.alloc(*id).is_some() || subject != node.text()) {
        Some(id) => state
            .allocs_of_node(node)
            .any(|alloc| !alloc.terminal() && state.disk_sources(alloc).any(|source| source == id)),
        None => subject == node.text(),
    }
}
