//! A copy of the `drover` binary in this package, so that `cargo test` knows its path.

fn main() -> std::process::ExitCode {
    if let Ok(name) = std::env::var("DROVER_PLANTED")
        && !model::injected_faults::plant_named(&name)
    {
        eprintln!("there is no bug {name} in this build");
        return std::process::ExitCode::FAILURE;
    }
    drover::run(std::env::args_os().skip(1))
}
