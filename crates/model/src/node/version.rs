//! The version of Nomad that a node reports, and its change in an upgrade from release 0.2.
//!
//! A scheduler of that release stops a system job on a node whose version no longer meets the job's constraint. So an
//! agent sends its version under another key, and the servers move it once all of them are upgraded.

use super::Node;
use super::class::computed_class;

/// The node attribute with the version.
pub const ATTRIBUTE: &str = "nomad.version";
/// That attribute in a constraint.
pub const TARGET: &str = "${attr.nomad.version}";
/// What releases up to 0.2 report.
pub const FORMER: &str = "1.10.5";
const DEFERRED: &str = "drover.next_nomad_version";

impl Node {
    /// The node as its agent describes it to the servers.
    #[must_use]
    pub fn with_version_deferred(&self) -> Node {
        let mut node = self.clone();
        let own = node.attributes.insert(ATTRIBUTE.to_owned(), FORMER.to_owned());
        node.attributes.extend(own.map(|version| (DEFERRED.to_owned(), version)));
        node
    }

    /// Undoes [`Node::with_version_deferred`]. Returns false if there was nothing to undo.
    pub fn show_version(&mut self) -> bool {
        let Some(own) = self.attributes.remove(DEFERRED) else { return false };
        self.attributes.insert(ATTRIBUTE.to_owned(), own);
        self.computed_class = computed_class(self);
        true
    }
}
