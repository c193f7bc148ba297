//! A small image for containers: one static busybox. Nothing is downloaded.

use std::path::Path;
use std::process::{Command, Stdio};

/// The image is kept for later runs.
pub(crate) const NAME: &str = "drover-conformance:1";

const SCRIPT: &str = include_str!("../../../../tests/fixtures/busybox-image");

/// Makes the image unless it is there; false where that cannot be done.
pub(crate) fn made() -> bool {
    made_in(None)
}

/// Like `made`, for the engine at `host`.
pub(super) fn made_in(host: Option<&str>) -> bool {
    if !["/bin/busybox", "/usr/bin/busybox"].iter().any(|path| Path::new(path).is_file()) {
        return false;
    }
    let mut command = Command::new("sh");
    command.envs(host.map(|host| ("DOCKER_HOST", host)));
    command.args(["-c", SCRIPT, "sh", NAME]).stdout(Stdio::null()).stderr(Stdio::null());
    command.status().is_ok_and(|status| status.success())
}
