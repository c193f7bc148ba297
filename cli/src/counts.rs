//! Tells a test how much the quick build has allocated. A metric would allocate more than the test wants to count.

use std::io::{self, Write};
use std::os::unix::net::UnixListener;

/// If `DROVER_COUNTS` names a socket, answers each connection to it with the two counts, 8 bytes each and little-endian.
pub(crate) fn serve() -> io::Result<()> {
    let Some(path) = memory::counts().and(std::env::var_os("DROVER_COUNTS")) else { return Ok(()) };
    let listener = UnixListener::bind(path)?;
    let answer = move || {
        for mut stream in listener.incoming().flatten() {
            let mut counts =
                memory::counts().into_iter().flat_map(|counts| [counts.allocations, counts.bytes]);
            // A test that has gone needs no answer.
            let _ = counts.try_for_each(|count| stream.write_all(&count.to_le_bytes()));
        }
    };
    runtime::task::vital_thread("counts", answer).map(drop)
}
