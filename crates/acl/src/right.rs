//! One thing that a request needs. The same value decides, and names what a refused caller lacks.

use std::fmt;

use model::ingress;

use crate::rights::PATTERNS_GRANT_IN_INGRESS;
use crate::{Capability, Rights, Scope};

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Right<'a> {
    Management,
    /// Of a block without a label, such as `node`.
    Cluster(Scope, Capability),
    /// On a node pool or a host volume.
    Named(Scope, &'a str, Capability),
    /// One of the capabilities in a namespace.
    In(&'a str, &'a [Capability]),
    /// Any capability in a namespace.
    AnyIn(&'a str),
    /// A namespace, a variable's path, and a capability.
    Variable(&'a str, &'a str, Capability),
}

impl Rights {
    pub fn has(&self, right: Right<'_>) -> bool {
        match right {
            Right::Management => self.is_management(),
            Right::Cluster(scope, capability) => self.cluster(scope, capability),
            Right::Named(scope, name, capability) => self.named(scope, name, capability),
            Right::In(namespace, any) => self.namespace(namespace, any),
            Right::AnyIn(namespace) => self.anything_in(Scope::Namespace, namespace),
            Right::Variable(namespace, path, capability) => self.variable(namespace, path, capability),
        }
    }
}

impl Capability {
    /// Names capabilities of which one is enough.
    pub fn either(any: &[Capability]) -> String {
        any.iter().map(|one| one.name()).collect::<Vec<_>>().join(" or ")
    }
}

/// The text is short and in ASCII, whatever names a request has, so that it fits a header and a line of a log.
impl fmt::Display for Right<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let quoted = |name: &str| format!("\"{}\"", name.escape_default().take(128).collect::<String>());
        match *self {
            Right::Management => f.write_str("a management token"),
            Right::Cluster(scope, capability) => write!(f, "{}:{}", scope.key(), capability.name()),
            Right::Named(scope, name, capability) => {
                write!(f, "{} on {} {}", capability.name(), scope.key(), quoted(name))
            }
            Right::In(namespace, any) => {
                write!(f, "{} in namespace {}", Capability::either(any), quoted(namespace))
            }
            Right::AnyIn(namespace) => write!(f, "any capability in namespace {}", quoted(namespace)),
            Right::Variable(namespace, path, capability) => write!(
                f,
                "{} on variable {} in namespace {}",
                capability.name(),
                quoted(path),
                quoted(namespace)
            ),
        }?;
        if self.is_beyond_patterns() {
            f.write_str(", by a rule with that name and no pattern")
        } else {
            Ok(())
        }
    }
}

impl Right<'_> {
    fn is_beyond_patterns(&self) -> bool {
        match self {
            Right::In(ingress::NAMESPACE, any) => {
                !any.iter().any(|one| PATTERNS_GRANT_IN_INGRESS.contains(one))
            }
            Right::Variable(ingress::NAMESPACE, ..) => true,
            _ => false,
        }
    }
}
