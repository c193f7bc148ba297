//! The entry point; see `drover::run`.

/// A server allocates hundreds of thousands of small objects in short-lived threads. The system allocator would request
/// each page from the kernel separately.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

fn main() -> std::process::ExitCode {
    drover::run(std::env::args_os().skip(1))
}
