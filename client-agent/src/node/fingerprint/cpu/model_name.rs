//! Names the processor. An ARM kernel gives only the numbers of each core's maker and design.

/// The maker, the design and its name, for the cores of common boards and servers.
const ARM_CORES: [(&str, &str, &str); 24] = [
    ("0x41", "0xd03", "Cortex-A53"),
    ("0x41", "0xd04", "Cortex-A35"),
    ("0x41", "0xd05", "Cortex-A55"),
    ("0x41", "0xd07", "Cortex-A57"),
    ("0x41", "0xd08", "Cortex-A72"),
    ("0x41", "0xd09", "Cortex-A73"),
    ("0x41", "0xd0a", "Cortex-A75"),
    ("0x41", "0xd0b", "Cortex-A76"),
    ("0x41", "0xd0c", "Neoverse-N1"),
    ("0x41", "0xd0d", "Cortex-A77"),
    ("0x41", "0xd40", "Neoverse-V1"),
    ("0x41", "0xd41", "Cortex-A78"),
    ("0x41", "0xd42", "Cortex-A78AE"),
    ("0x41", "0xd46", "Cortex-A510"),
    ("0x41", "0xd47", "Cortex-A710"),
    ("0x41", "0xd49", "Neoverse-N2"),
    ("0x41", "0xd4f", "Neoverse-V2"),
    ("0x41", "0xd80", "Cortex-A520"),
    ("0x41", "0xd81", "Cortex-A720"),
    ("0x41", "0xd84", "Neoverse-V3"),
    ("0x41", "0xd8e", "Neoverse-N3"),
    ("0x48", "0xd01", "Kunpeng-920"),
    ("0xc0", "0xac3", "Ampere-1"),
    ("0xc0", "0xac4", "Ampere-1a"),
];

/// The values of a field of `/proc/cpuinfo`, one for each core.
pub(super) fn fields<'a>(cpuinfo: &'a str, name: &'a str) -> impl Iterator<Item = &'a str> {
    cpuinfo.lines().filter_map(move |line| {
        let (key, value) = line.split_once(':')?;
        (key.trim() == name).then(|| value.trim())
    })
}

/// Each kind of core once, such as `Cortex-A55 + Cortex-A76`. Empty if `/proc/cpuinfo` names none.
pub(super) fn of(cpuinfo: &str) -> String {
    let mut names = Vec::new();
    for (maker, design) in fields(cpuinfo, "CPU implementer").zip(fields(cpuinfo, "CPU part")) {
        let name = match ARM_CORES.iter().find(|core| (core.0, core.1) == (maker, design)) {
            Some((.., name)) => (*name).to_owned(),
            None => format!("ARM implementer {maker} part {design}"),
        };
        if !names.contains(&name) {
            names.push(name);
        }
    }
    if names.is_empty() {
        return fields(cpuinfo, "model name").next().unwrap_or_default().to_owned();
    }
    names.join(" + ")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_kind_of_core_is_named_once() {
        let core = |design| format!("processor\t: 0\nCPU implementer\t: 0x41\nCPU part\t: {design}\n\n");
        assert_eq!(of(&["0xd05", "0xd05", "0xd0b"].map(core).concat()), "Cortex-A55 + Cortex-A76");
        assert_eq!(of(&core("0xfff")), "ARM implementer 0x41 part 0xfff");
        assert_eq!(of("processor\t: 0\nmodel name\t: Some CPU @ 2.50GHz\n"), "Some CPU @ 2.50GHz");
        assert_eq!(of(""), "");
    }
}
