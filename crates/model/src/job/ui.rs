//! Job annotations for users: the `ui` block and version tags.

use crate::wire::{List, wire};

wire! {
    /// What a job tells the people who look at it.
    JobUi {
        /// A description, of at most 1,000 characters.
        "Description" description: String,
        /// Links to other pages about the job.
        "Links" links: List<UiLink>,
    }
    /// A link to a page about a job.
    UiLink {
        /// The text of the link.
        "Label" label: String,
        /// The address of the page.
        "URL" url: String,
    }
    /// A name for one version of a job. The servers keep a tagged version when they drop older ones.
    VersionTag {
        "Description" description: String,
        /// The name, unique in the job.
        "Name" name: String,
        /// When the version was tagged, in nanoseconds since 1970.
        "TaggedTime" tagged_time_ns: i64,
    }
}
