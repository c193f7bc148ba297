//! The kinds of processors, by the names that Go, Docker and `${attr.cpu.arch}` use.

use runtime::PROCESSOR;

/// What to do about a program or an image for another processor.
const ADVICE: &str = "build it for both, or give the task a constraint on ${attr.cpu.arch}";

/// Ends a sentence about a program or an image that is for `processor`. `None` if that is this machine's.
pub fn mismatch(processor: &str) -> Option<String> {
    (processor != PROCESSOR).then(|| format!("is for {processor}, and this node has {PROCESSOR}; {ADVICE}"))
}

/// The processor that the beginning of an ELF file names. `None` for any other file.
pub(crate) fn of_program(header: &[u8]) -> Option<&'static str> {
    let machine = header.strip_prefix(b"\x7fELF")?.get(14..16)?;
    Some(match machine {
        [3, 0] => "386",
        [40, 0] => "arm",
        [62, 0] => "amd64",
        [183, 0] => "arm64",
        [243, 0] => "riscv64",
        _ => "another CPU architecture",
    })
}
