//! The names that rows use between their brackets.

pub(super) use ::acl::Capability::*;
pub(super) use ::acl::Scope;

use app::access::Rule;
pub(super) use app::access::Rule::*;

pub(super) const READ_JOB: Rule = Namespace(&[ReadJob]);
pub(super) const NODE_READ: Rule = Cluster(Scope::Node, Read);
pub(super) const NODE_WRITE: Rule = Cluster(Scope::Node, Write);
pub(super) const AGENT_READ: Rule = Cluster(Scope::Agent, Read);
pub(super) const AGENT_WRITE: Rule = Cluster(Scope::Agent, Write);
pub(super) const OPERATOR_READ: Rule = Cluster(Scope::Operator, Read);
pub(super) const OPERATOR_WRITE: Rule = Cluster(Scope::Operator, Write);
pub(super) const PLUGIN_READ: Rule = Cluster(Scope::Plugin, Read);
pub(super) const CSI_WRITE: Rule = Both(&Namespace(&[CsiWriteVolume]), &PLUGIN_READ);
pub(super) const CSI_DEFINE: Rule = Both(&NamespaceInBody(&[CsiWriteVolume]), &PLUGIN_READ);
