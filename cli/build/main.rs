//! The program's build script.

mod linker;
mod revision;

fn main() {
    revision::pass();
    linker::pass_options();
}
