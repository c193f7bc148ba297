//! The two versions of a Drover binary, and its processor.
//!
//! Clients and jobs compare versions with constraints written for Nomad, so the API and `${attr.nomad.version}` report
//! the compatible Nomad version. Drover's own version is for people.

/// The version of this program.
pub const DROVER_VERSION: &str = env!("CARGO_PKG_VERSION");

/// The version of Nomad's API that this program speaks.
pub const COMPAT_VERSION: &str = "2.0.5";

/// The processor that this program was built for, as Go, Docker and `${attr.cpu.arch}` name it.
pub const PROCESSOR: &str = match std::env::consts::ARCH.as_bytes() {
    b"x86_64" => "amd64",
    b"aarch64" => "arm64",
    _ => std::env::consts::ARCH,
};

#[cfg(test)]
mod tests {
    #[test]
    fn both_are_plain_numbers() {
        for version in [super::DROVER_VERSION, super::COMPAT_VERSION] {
            let parts: Vec<&str> = version.split('.').collect();
            assert!(parts.len() == 3 && parts.iter().all(|p| p.parse::<u32>().is_ok()), "{version}");
        }
    }
}
