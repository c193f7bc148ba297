//! The version of Nomad that a node reports.
//!
//! Agents of the releases 0.3.0 to 0.6.0 send it under another key, and so stored commands and rows have it there.

use super::Node;
use super::class::computed_class;

/// The node attribute with the version.
pub const ATTRIBUTE: &str = "nomad.version";
/// That attribute in a constraint.
pub const TARGET: &str = "${attr.nomad.version}";
const DEFERRED: &str = "drover.next_nomad_version";

impl Node {
    /// Moves the version from that other key to [`ATTRIBUTE`]. Returns false if it was not there.
    pub fn show_version(&mut self) -> bool {
        let Some(own) = self.attributes.remove(DEFERRED) else { return false };
        self.attributes.insert(ATTRIBUTE.to_owned(), own);
        self.computed_class = computed_class(self);
        true
    }
}
