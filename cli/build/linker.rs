//! Chooses the options with which the program is linked.

use std::env;
use std::io::Write;
use std::path::Path;
use std::process::{Command, Stdio};

/// Keeps one copy of functions whose code is equal, as many copies of generic code are. GNU ld lacks it.
const FOLD_EQUAL_CODE: &str = "-Wl,--icf=all";
/// A program at a random address has to rewrite all its tables of pointers, so each task's supervisor would hold a
/// private copy of them. `docs/internals/build.md` has the figures and the price.
const FIXED_ADDRESS: &str = "-no-pie";

/// Passes the options for this profile that the linker takes.
pub(crate) fn pass_options() {
    let mut options = vec![FIXED_ADDRESS];
    if env::var("PROFILE").is_ok_and(|profile| profile == "release") {
        options.push(FOLD_EQUAL_CODE);
    }
    for option in options.into_iter().filter(|option| links_with(option) == Some(true)) {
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
