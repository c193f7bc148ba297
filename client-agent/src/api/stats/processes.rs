//! The processes of a task and what each has used, from `/proc`.

#![expect(clippy::disallowed_methods, reason = "these are the machine's own files")]

use std::collections::BTreeSet;
use std::fs;
use std::path::Path;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Usage {
    pub(crate) pid: i32,
    pub(crate) parent: i32,
    pub(crate) user_ticks: u64,
    pub(crate) system_ticks: u64,
    /// Start, clock ticks since boot.
    pub(crate) start_ticks: u64,
    pub(crate) rss_pages: u64,
}

/// All descendants of a process. Scans every process only if the kernel has no `children` files.
pub(crate) fn descendants(pid: i32) -> Vec<Usage> {
    let all = (!Path::new("/proc/thread-self/children").exists()).then(all);
    let (mut found, mut parents, mut seen) = (Vec::new(), vec![pid], BTreeSet::from([pid]));
    while let Some(parent) = parents.pop() {
        let children = match &all {
            Some(all) => all.iter().filter(|process| process.parent == parent).copied().collect(),
            None => children(parent),
        };
        for child in children.into_iter().filter(|child| seen.insert(child.pid)) {
            parents.push(child.pid);
            found.push(child);
        }
    }
    found
}

pub(crate) fn parent(pid: i32) -> Option<i32> {
    Some(usage(&pid.to_string())?.parent)
}

fn all() -> Vec<Usage> {
    let entries = fs::read_dir("/proc").into_iter().flatten().flatten();
    entries.filter_map(|entry| usage(entry.file_name().to_str()?)).collect()
}

fn children(pid: i32) -> Vec<Usage> {
    let threads = fs::read_dir(format!("/proc/{pid}/task")).into_iter().flatten().flatten();
    let lists: Vec<String> =
        threads.filter_map(|thread| fs::read_to_string(thread.path().join("children")).ok()).collect();
    lists.iter().flat_map(|list| list.split_whitespace()).filter_map(usage).collect()
}

fn usage(pid: &str) -> Option<Usage> {
    parse_usage(pid.parse().ok()?, &fs::read_to_string(format!("/proc/{pid}/stat")).ok()?)
}

fn parse_usage(pid: i32, text: &str) -> Option<Usage> {
    let fields: Vec<&str> = text[text.rfind(')')? + 1..].split_whitespace().collect();
    Some(Usage {
        pid,
        parent: fields.get(1)?.parse().ok()?,
        user_ticks: fields.get(11)?.parse().ok()?,
        system_ticks: fields.get(12)?.parse().ok()?,
        start_ticks: fields.get(19)?.parse().ok()?,
        rss_pages: fields.get(21)?.parse().ok()?,
    })
}

/// 0 if the uptime is unavailable.
pub(crate) fn age_seconds(process: &Usage, ticks_per_second: f64) -> f64 {
    let uptime = fs::read_to_string("/proc/uptime").unwrap_or_default();
    let up: f64 = uptime.split_whitespace().next().and_then(|text| text.parse().ok()).unwrap_or(0.0);
    (up - process.start_ticks as f64 / ticks_per_second).max(0.0)
}
