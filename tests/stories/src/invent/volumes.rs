//! Gives the jobs of a story their data, and lets the storage fail.

use super::{Author, Feature};

/// Repeated words are more likely.
pub(super) const ACCESS_MODES: [&str; 7] = [
    "single-node-writer",
    "single-node-writer",
    "single-node-writer",
    "multi-node-single-writer",
    "multi-node-multi-writer",
    "multi-node-multi-writer",
    "single-node-multi-writer",
];
pub(super) const CSI_VERBS: [&str; 11] = [
    "break",
    "break",
    "break",
    "mend",
    "controller",
    "delete",
    "silence",
    "silence",
    "leader",
    "stop-alloc",
    "drain",
];
pub(super) const HOST_VERBS: [&str; 11] = [
    "stop-and-start",
    "start",
    "release",
    "drain",
    "drain",
    "tweak",
    "crash",
    "silence",
    "stop-alloc",
    "stop",
    "gc",
];
pub(super) const OWN_VERBS: [&str; 10] =
    ["purge", "purge", "stop-and-start", "release", "drain", "drain", "silence", "stop-alloc", "crash", "gc"];
pub(super) const NEWCOMER_VERBS: [&str; 6] = ["copy", "die", "silence", "stop-and-start", "scale", "gc"];
const CALLS: [&str; 7] = ["attach", "detach", "mount", "unmount", "answer", "refuse", "delay"];

impl Author {
    /// The first job gets what the story's features ask for, and the second one mostly does.
    pub(super) fn with_data(&mut self, name: &str, mut words: String) -> String {
        let is_counted = !words.contains("type=sys");
        let chance = if name == "a" { 100 } else { 70 };
        let mode = self.access_mode;
        if self.has(Feature::Volumes) && self.random.percent(chance) {
            let reads = mode.starts_with("multi-node") && name == "b" && self.random.percent(60);
            let fits_all = reads || mode == "multi-node-multi-writer";
            if is_counted || fits_all {
                words += &format!(" {}=v:{mode}", if reads { "reads" } else { "volume" });
            }
            if is_counted && !reads && !mode.ends_with("multi-writer") {
                words += " count=1";
            }
        }
        if self.has(Feature::HostVolumes) && self.random.percent(chance) {
            words += *self.random.pick(match self.has(Feature::Newcomers) {
                true => &[" host", " host", " host sticky", " sticky", " sticky migrates", " migrates"],
                false => &[" host", " host", " host", " host=sticky", " host=read-only", " sticky"],
            });
        }
        if self.has(Feature::OwnVolumes)
            && is_counted
            && !words.contains("periodic")
            && !words.contains("param")
        {
            words += *self.random.pick(&[" brings", " brings=each"]);
        }
        if self.has(Feature::Newcomers) {
            words += *self.random.pick(&[
                " writes=start",
                " writes=start",
                " writes=start",
                " writes=late",
                " writes=end",
            ]);
        }
        if self.has(Feature::Protected) && is_counted && self.random.percent(chance) {
            words += *self.random.pick(&[" protected", " protected", " protected replace=false"]);
        }
        words
    }

    pub(super) fn storage_step(&mut self, verb: &str) -> String {
        match verb {
            "controller" => format!("controller {}", self.random.pick(&["down", "up"])),
            // The servers can do nothing for a volume that a backup lacks, so it is registered again at once.
            "delete" => {
                format!(
                    "stop a\nstop b\nwait {}\ndelete v\nvolume v {}",
                    self.random.between(0, 3),
                    self.access_mode
                )
            }
            _ => format!("{verb} {}", self.random.pick(&CALLS)),
        }
    }
}
