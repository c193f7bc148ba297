//! Every public image that Drover or its examples name. A weekly job, `.ci/newest-images.py`, fails when the maker of a
//! pinned one has a newer release. The pause image is missing here because each node builds it.

use gotext::version::{Flavour, Version};

/// The ingress's proxy. In 3.7.13, any visitor could crash the HTTP/2 server of its Go (CVE-2026-97032), or fill its memory
/// (CVE-2026-78659).
pub const TRAEFIK: &str = "traefik:v3.7.23";
/// The task of the example that `job init` writes.
pub const EXAMPLE: &str = "busybox:1";
/// The other images of the manual and of `deploy`.
pub const OF_THE_MANUAL: [&str; 4] =
    ["nginx:stable", "postgres:17", "prom/prometheus:v3.13.7", "redis:8-alpine"];

/// True if the tag of `image` is an earlier version than that of `default`, whichever registry has the image.
///
/// A tag such as `v3.7` follows its newest release, so only the written numbers count.
pub fn is_older(image: &str, default: &str) -> bool {
    version(image).zip(version(default)).is_some_and(|(own, default)| {
        own.parts.iter().take(own.written).lt(default.parts.iter().take(own.written))
    })
}

/// True if the tag of `image` names one exact release, and that is no earlier than the one of `other`.
pub fn is_at_least(image: &str, other: &str) -> bool {
    version(image).is_some_and(|own| own.written >= 3) && !is_older(image, other)
}

fn version(image: &str) -> Option<Version> {
    let name = image.split('@').next()?.rsplit('/').next()?;
    Version::parse(name.split_once(':')?.1, Flavour::Loose).ok()
}
