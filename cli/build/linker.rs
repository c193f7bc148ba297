//! Chooses the options with which the program is linked.

use std::env;
use std::io::Write;
use std::path::Path;
use std::process::{Command, Stdio};

/// Keeps one copy of functions whose code is equal, as many copies of generic code are. GNU ld lacks it.
const FOLD_EQUAL_CODE: &str = "-Wl,--icf=all";
/// A program at a random address has to rewrite its tables of pointers when it starts. Those of the quick build are
/// large, and the tests start it thousands of times. The optimized binary runs as root, so it keeps ASLR.
const FIXED_ADDRESS: &str = "-no-pie";

/// Passes the option for this profile, if the linker takes it.
pub(crate) fn pass_options() {
    let is_optimized = env::var("PROFILE").is_ok_and(|profile| profile == "release");
    let option = if is_optimized { FOLD_EQUAL_CODE } else { FIXED_ADDRESS };
    if links_with(option) == Some(true) {
        println!("cargo::rustc-link-arg-bins={option}");
    }
}

/// Links an empty program as cargo will link this one.
fn links_with(argument: &str) -> Option<bool> {
    let mut rustc = Command::new(env::var_os("RUSTC")?);
    rustc.args(["-", "--target", &env::var("TARGET").ok()?, &format!("-Clink-arg={argument}")]);
    rustc.args(env::var("CARGO_ENCODED_RUSTFLAGS").ok()?.split('\x1f').filter(|flag| !flag.is_empty()));
    rustc.args(env::var("RUSTC_LINKER").map(|linker| format!("-Clinker={linker}")));
    rustc.arg("-o").arg(Path::new(&env::var_os("OUT_DIR")?).join("empty"));
    let mut child = rustc.stdin(Stdio::piped()).stderr(Stdio::null()).spawn().ok()?;
    child.stdin.take()?.write_all(b"fn main() {}").ok()?;
    Some(child.wait().ok()?.success())
}
