//! Job annotations for users: the `ui` block and version tags.

use crate::wire::{List, wire};

wire! {
    JobUi { "Description" description: String, "Links" links: List<UiLink> }
    UiLink { "Label" label: String, "URL" url: String }
    /// A name for one version of a job.
    VersionTag { "Description" description: String, "Name" name: String, "TaggedTime" tagged_time_ns: i64 }
}
