//! Detects the usable cores, their clock speed and the total compute.

use std::fs;
use std::path::Path;

use model::node::{NodeResources, ReservedResources};
use sorting::Inserted;

use super::{Attributes, put};
use crate::options::Options;

const CPUFREQ: &str = "/sys/devices/system/cpu/cpu0/cpufreq";
const FIRMWARE_ENTRY: &str = "/sys/firmware/dmi/entries/4-0/raw";
/// Speed that is assumed where neither the kernel nor the firmware names one, MHz; Nomad assumes the same.
const FALLBACK_MHZ: i64 = 1000;

pub(super) fn fingerprint(options: &Options, attributes: &mut Attributes, resources: &mut NodeResources) {
    let cpuinfo = fs::read_to_string("/proc/cpuinfo").unwrap_or_default();
    let cores = i64::try_from(super::cgroup::cores()).unwrap_or(1);
    let of_firmware = || firmware_mhz(&fs::read(FIRMWARE_ENTRY).ok()?).filter(|_| options.asks_firmware);
    let frequency = kernel_mhz(Path::new(CPUFREQ)).or_else(|| cpuinfo_mhz(&cpuinfo)).or_else(of_firmware);
    let frequency = frequency.unwrap_or(FALLBACK_MHZ);
    let total = options.cpu_total_compute.filter(|total| *total > 0).unwrap_or(frequency * cores);
    put(
        attributes,
        "cpu.arch",
        std::env::consts::ARCH.replace("x86_64", "amd64").replace("aarch64", "arm64"),
    );
    put(attributes, "cpu.numcores", cores);
    put(attributes, "cpu.frequency", frequency);
    put(attributes, "cpu.modelname", field(&cpuinfo, "model name").unwrap_or_default());
    put(attributes, "cpu.totalcompute", total);
    resources.cpu_shares = total;
    resources.cpu_cores = cores;
}

/// Withholds reserved and non-reservable cores from tasks, along with their share of the node's MHz.
pub(super) fn reserve(
    options: &Options,
    attributes: &mut Attributes,
    resources: &NodeResources,
    reserved: &mut ReservedResources,
) {
    let allowed = |core: &u16| options.reservable_cores.is_empty() || options.reservable_cores.contains(core);
    let all = 0..u16::try_from(resources.cpu_cores).unwrap_or(u16::MAX);
    reserved.cores = all.filter(|core| options.reserved.cores.contains(core) || !allowed(core)).inserted();
    let kept = reserved.cores.len() as i64;
    reserved.cpu_shares += kept * resources.cpu_shares / resources.cpu_cores.max(1);
    put(attributes, "cpu.reservablecores", resources.cpu_cores - kept);
    put(attributes, "cpu.usablecompute", (resources.cpu_shares - reserved.cpu_shares).max(0));
}

/// The base speed if the kernel knows it, because the cores cannot all keep their highest one.
fn kernel_mhz(cpufreq: &Path) -> Option<i64> {
    ["base_frequency", "cpuinfo_max_freq"].iter().find_map(|name| {
        let text = fs::read_to_string(cpufreq.join(name)).ok()?;
        Some(text.trim().parse::<i64>().ok()? / 1000).filter(|mhz| *mhz > 0)
    })
}

/// The field "Current Speed" of an SMBIOS entry about a processor, which `dmidecode` shows too.
fn firmware_mhz(entry: &[u8]) -> Option<i64> {
    Some(i64::from(u16::from_le_bytes(entry.get(0x16..0x18)?.try_into().ok()?))).filter(|mhz| *mhz > 0)
}

fn field<'a>(cpuinfo: &'a str, name: &str) -> Option<&'a str> {
    cpuinfo.lines().find_map(|line| {
        let (key, value) = line.split_once(':')?;
        (key.trim() == name).then(|| value.trim())
    })
}

fn cpuinfo_mhz(cpuinfo: &str) -> Option<i64> {
    Some(field(cpuinfo, "cpu MHz")?.parse::<f64>().ok()? as i64).filter(|mhz| *mhz > 0)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_base_speed_comes_before_the_highest_and_the_firmware_is_read() {
        let dir = tempfile::tempdir().unwrap();
        for (name, khz) in [("cpuinfo_max_freq", 4_800_000), ("base_frequency", 2_100_000)] {
            fs::write(dir.path().join(name), format!("{khz}\n")).unwrap();
            assert_eq!(kernel_mhz(dir.path()), Some(khz / 1000));
        }
        assert_eq!(firmware_mhz(&[&[0; 0x16][..], &2500_u16.to_le_bytes()].concat()), Some(2500));
        assert_eq!(firmware_mhz(&[0; 0x20]), None);
    }

    #[test]
    fn cpuinfo_is_read() {
        let text = "processor\t: 0\nmodel name\t: Some CPU @ 2.50GHz\ncpu MHz\t\t: 2499.998\n";
        assert_eq!(field(text, "model name"), Some("Some CPU @ 2.50GHz"));
        assert_eq!(cpuinfo_mhz(text), Some(2499));
        assert_eq!(cpuinfo_mhz(""), None);
    }
}
