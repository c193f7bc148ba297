//! Support for fuzzing sled databases: sled's settings file, and silencing its panics.

use std::fs;
use std::path::Path;
use std::sync::{LazyLock, Once};

/// The settings file that sled keeps next to its data file.
static SETTINGS: LazyLock<Vec<u8>> = LazyLock::new(|| {
    let dir = tempfile::tempdir().unwrap();
    drop(sled::Config::new().path(dir.path()).open().unwrap());
    fs::read(dir.path().join("conf")).unwrap()
});
static QUIET: Once = Once::new();

/// Makes `dir` a database whose file is `input`.
pub(crate) fn write(dir: &Path, input: &[u8]) {
    fs::create_dir(dir).unwrap();
    fs::write(dir.join("conf"), &*SETTINGS).unwrap();
    fs::write(dir.join("db"), input).unwrap();
}

/// Silences sled's panics. It panics on some damage, on any thread, and that counts as an ordinary rejection.
pub(crate) fn quietly() {
    QUIET.call_once(|| {
        let previous_hook = std::panic::take_hook();
        std::panic::set_hook(Box::new(move |panic| {
            let of_sled = panic.location().is_some_and(|place| place.file().contains("sled"));
            if !of_sled {
                previous_hook(panic);
            }
        }));
    });
}
