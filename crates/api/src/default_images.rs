//! Every image that Drover names by itself. Each release reviews them against their makers' security advisories.
//!
//! Last review: 2027-01-03. The pause image is missing here because each node builds it.

use gotext::version::{Flavour, Version};

/// The ingress's proxy. Before 3.7.9, a visitor could make another visitor get the wrong response (CVE-2026-71324), and
/// 3.7.13 fixes CVE-2026-88008.
pub const TRAEFIK: &str = "traefik:v3.7.13";
/// The task of the example that `job init` writes.
pub const EXAMPLE: &str = "busybox:1";

/// True if the tag of `image` is an earlier version than that of `default`, whichever registry has the image.
///
/// A tag such as `v3.7` follows its newest release, so only the written numbers count.
pub fn is_older(image: &str, default: &str) -> bool {
    version(image).zip(version(default)).is_some_and(|(own, default)| {
        own.parts.iter().take(own.written).lt(default.parts.iter().take(own.written))
    })
}

fn version(image: &str) -> Option<Version> {
    let name = image.split('@').next()?.rsplit('/').next()?;
    Version::parse(name.split_once(':')?.1, Flavour::Loose).ok()
}
