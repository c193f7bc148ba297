//! Finds the clock speed of each core. A board may mix slow and fast cores, and a virtual machine may name no speed.

use std::fs;
use std::path::Path;

use super::model_name::fields;

/// The speed of one core in MHz, from its directory in `/sys`.
pub(super) fn of_core(core: &Path) -> Option<i64> {
    let number = |name: &str, per_mhz: i64| {
        let text = fs::read_to_string(core.join(name)).ok()?;
        positive(text.trim().parse::<i64>().ok()? / per_mhz)
    };
    let driver = fs::read_to_string(core.join("cpufreq/scaling_driver")).unwrap_or_default();
    // The base speed comes first, because the cores cannot all keep their highest one. ACPI's counts only with ACPI's
    // driver, so that a machine offers as much as it does under Nomad.
    number("cpufreq/base_frequency", 1000)
        .or_else(|| nominal(core).filter(|_| driver.trim() == "acpi-cpufreq"))
        .or_else(|| number("cpufreq/cpuinfo_max_freq", 1000))
        .or_else(|| of_device_tree(&fs::read(core.join("of_node/clock-frequency")).ok()?))
}

/// What ACPI says of a core in MHz, as on ARM servers without `cpufreq`.
pub(super) fn nominal(core: &Path) -> Option<i64> {
    positive(fs::read_to_string(core.join("acpi_cppc/nominal_freq")).ok()?.trim().parse().ok()?)
}

/// The current speed of the first core in MHz, which ARM kernels do not name.
pub(super) fn of_cpuinfo(cpuinfo: &str) -> Option<i64> {
    positive(fields(cpuinfo, "cpu MHz").next()?.parse::<f64>().ok()? as i64)
}

/// The field "Current Speed" of an SMBIOS entry about a processor in MHz, which `dmidecode` shows too.
pub(super) fn of_firmware(entry: &[u8]) -> Option<i64> {
    positive(i64::from(u16::from_le_bytes(entry.get(0x16..0x18)?.try_into().ok()?)))
}

/// A device tree has hertz as a big-endian number of four or eight bytes.
fn of_device_tree(bytes: &[u8]) -> Option<i64> {
    let hertz = match bytes.try_into() {
        Ok(four) => i64::from(u32::from_be_bytes(four)),
        Err(_) => i64::from_be_bytes(bytes.try_into().ok()?),
    };
    positive(hertz / 1_000_000)
}

fn positive(mhz: i64) -> Option<i64> {
    (mhz > 0).then_some(mhz)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_better_source_comes_before_the_others() {
        let core = tempfile::tempdir().unwrap();
        assert_eq!(of_core(core.path()), None);
        for (name, bytes, mhz) in [
            ("of_node/clock-frequency", &1_200_000_000_u32.to_be_bytes()[..], 1200),
            ("cpufreq/cpuinfo_max_freq", b"4800000\n", 4800),
            ("acpi_cppc/nominal_freq", b"3000\n", 4800),
            ("cpufreq/scaling_driver", b"amd-pstate-epp\n", 4800),
            ("cpufreq/scaling_driver", b"acpi-cpufreq\n", 3000),
            ("cpufreq/base_frequency", b"2100000\n", 2100),
        ] {
            let file = core.path().join(name);
            fs::create_dir_all(file.parent().unwrap()).unwrap();
            fs::write(file, bytes).unwrap();
            assert_eq!(of_core(core.path()), Some(mhz));
        }
    }

    #[test]
    fn cpuinfo_and_the_firmware_are_read() {
        assert_eq!(of_cpuinfo("processor\t: 0\ncpu MHz\t\t: 2499.998\n"), Some(2499));
        assert_eq!(of_cpuinfo("BogoMIPS\t: 108.00\n"), None);
        assert_eq!(of_firmware(&[&[0; 0x16][..], &2500_u16.to_le_bytes()].concat()), Some(2500));
        assert_eq!(of_firmware(&[0; 0x20]), None);
    }
}
