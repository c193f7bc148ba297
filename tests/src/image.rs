//! A small image for containers.

use std::path::Path;
use std::process::{Command, Stdio};

/// The image is kept for later runs.
pub const NAME: &str = "drover-conformance:1";

/// Builds the image if it is missing. Returns `false` if that fails.
pub fn made() -> bool {
    let script = Path::new(env!("CARGO_MANIFEST_DIR")).join("fixtures/busybox-image");
    let made = Command::new(script).arg(NAME).stdout(Stdio::null()).stderr(Stdio::null()).status();
    made.is_ok_and(|status| status.success())
}
