//! What `-stats` adds to `node status` and `alloc status`: the figures that a node has measured.

use super::bytes;
use crate::output;
use api::client::{CpuStats, DiskStats, HostStats, Usage};

/// A heading and its text.
pub type Section = (&'static str, String);

/// The processors, the memory and the file systems of a node.
pub fn host(stats: &HostStats) -> [Section; 3] {
    let memory = &stats.memory;
    let memory = [
        ("Total", memory.total),
        ("Available", memory.available),
        ("Used", memory.used),
        ("Free", memory.free),
    ];
    [
        ("CPU Stats", stats.cpu.iter().map(processor).collect::<Vec<_>>().join("\n\n")),
        ("Memory Stats", output::key_values(&memory.map(|(name, size)| (name, bytes(size))))),
        ("Disk Stats", stats.disks.iter().map(disk).collect::<Vec<_>>().join("\n\n")),
    ]
}

/// The figures of a task that its driver measures.
pub fn task(usage: &Usage) -> impl Iterator<Item = Section> {
    let Usage { memory, cpu, .. } = usage;
    let of_memory = [
        ("RSS", bytes(memory.rss)),
        ("Cache", bytes(memory.cache)),
        ("Swap", bytes(memory.swap)),
        ("Usage", bytes(memory.usage)),
        ("Max Usage", bytes(memory.max_usage)),
    ];
    let of_cpu = [
        ("Percent", percent(cpu.percent)),
        ("User Mode", percent(cpu.user_mode)),
        ("System Mode", percent(cpu.system_mode)),
    ];
    let tables = [
        ("Memory Stats", table(&of_memory, memory.measured.as_deref())),
        ("CPU Stats", table(&of_cpu, cpu.measured.as_deref())),
    ];
    tables.into_iter().filter_map(|(heading, table)| Some((heading, table?)))
}

fn processor(cpu: &CpuStats) -> String {
    output::key_values(&[
        ("CPU", cpu.cpu.clone()),
        ("User", percent(cpu.user)),
        ("System", percent(cpu.system)),
        ("Idle", percent(cpu.idle)),
    ])
}

fn disk(disk: &DiskStats) -> String {
    output::key_values(&[
        ("Device", disk.device.clone()),
        ("MountPoint", disk.mountpoint.clone()),
        ("Size", bytes(disk.size)),
        ("Used", bytes(disk.used)),
        ("Available", bytes(disk.available)),
        ("Used Percent", percent(disk.used_percent)),
        ("Inodes Percent", percent(disk.inodes_used_percent)),
    ])
}

/// A column for each measured figure. `None` without any.
fn table(figures: &[(&str, String)], measured: Option<&[String]>) -> Option<String> {
    let measured = measured?;
    let shown = figures.iter().filter(|(name, _)| measured.iter().any(|figure| figure == name));
    let (names, values): (Vec<&str>, Vec<&str>) = shown.map(|(name, value)| (*name, value.as_str())).unzip();
    (!names.is_empty()).then(|| output::list(&[names, values]))
}

fn percent(share: f64) -> String {
    format!("{share:.2}%")
}
