//! Chooses the options with which the program is linked.

use std::env;
use std::io::Write;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

/// Keeps one copy of functions whose code is equal, as many copies of generic code are. GNU ld lacks it.
const FOLD_EQUAL_CODE: &str = "-Wl,--icf=all";
/// Stores the program's relocations in a hundredth of the room. The loader knows that form from glibc 2.36 on.
const PACK_RELOCATIONS: &str = "-Wl,-z,pack-relative-relocs";
/// Saves each process the relocation of the program's pointers. The tests start thousands of processes.
const FIXED_ADDRESS: &str = "-no-pie";

/// Passes the options for this profile that this machine takes.
pub(crate) fn pass_options() {
    let optimized = env::var("PROFILE").is_ok_and(|profile| profile == "release");
    let option = if optimized { FOLD_EQUAL_CODE } else { FIXED_ADDRESS };
    if link_with(option).is_some() {
        println!("cargo::rustc-link-arg-bins={option}");
    }
    let runs =
        |program| Command::new(program).stderr(Stdio::null()).status().is_ok_and(|status| status.success());
    if optimized && link_with(PACK_RELOCATIONS).is_some_and(runs) {
        println!("cargo::rustc-link-arg-bins={PACK_RELOCATIONS}");
    }
}

/// Links an empty program as cargo will link this one, and returns its path.
fn link_with(argument: &str) -> Option<PathBuf> {
    let mut rustc = Command::new(env::var_os("RUSTC")?);
    rustc.args(["-", "--target", &env::var("TARGET").ok()?, &format!("-Clink-arg={argument}")]);
    rustc.args(env::var("CARGO_ENCODED_RUSTFLAGS").ok()?.split('\x1f').filter(|flag| !flag.is_empty()));
    rustc.args(env::var("RUSTC_LINKER").map(|linker| format!("-Clinker={linker}")));
    let program = Path::new(&env::var_os("OUT_DIR")?).join("empty");
    rustc.arg("-o").arg(&program);
    let mut child = rustc.stdin(Stdio::piped()).stderr(Stdio::null()).spawn().ok()?;
    child.stdin.take()?.write_all(b"fn main() {}").ok()?;
    child.wait().ok()?.success().then_some(program)
}
