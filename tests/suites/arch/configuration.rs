//! Checks that every configuration key is read or listed as having no effect, and that the manual has them all.

mod keys;
mod reference;

use std::fs;
use std::path::PathBuf;

use super::files::{root, sources};

/// Whether `code` reads a field called `name`.
fn is_read(name: &str, code: &str) -> bool {
    let dotted = format!(".{name}");
    code.match_indices(&dotted).any(|(at, _)| {
        let next = code[at + dotted.len()..].chars().next();
        !next.is_some_and(|next| next.is_alphanumeric() || next == '_')
    })
}

#[test]
fn every_key_is_read_or_named_at_the_start() {
    let keys = keys::all();
    assert!(keys.len() > 100, "only {} keys were found; has their declaration changed?", keys.len());
    let readers = [
        "crates/config/src",
        "agent/src",
        "client-agent/src",
        "server/app/src/metrics",
        "server/app/src/leader/autoscaler",
        "server/app/src/leader/backups.rs",
        "server/app/src/leader/replication.rs",
        "server/app/src/leader/notifications",
        "server/app/src/access/identities",
        "server/app/src/access",
        "server/src/audit",
        "server/src/audit.rs",
        "server/src/http/pipeline/listener.rs",
        "server/src/http/pipeline/read.rs",
        "server/src/http/pipeline/throttle.rs",
        "server/src/http/handlers/snapshot.rs",
        "server/src/http/handlers/ui.rs",
    ];
    // Checking or testing a key does not give it an effect.
    let checkers =
        ["merge.rs", "validate.rs", "tests.rs", "unsupported.rs", "without_effect.rs", "findings.rs"];
    let reads = |path: &PathBuf| {
        readers.iter().any(|dir| path.starts_with(root().join(dir)))
            && !checkers.iter().any(|name| path.ends_with(name))
    };
    let code: String =
        sources().into_iter().filter(reads).map(|path| fs::read_to_string(path).unwrap()).collect();
    let unread =
        keys.iter().filter(|key| key.has_effect() && !is_read(&key.name, &code)).map(keys::Key::path);
    // Commands read `ui.show_cli_hints` from `/v1/agent/self`.
    let unread: Vec<_> = unread.filter(|path| path != "ui.show_cli_hints").collect();
    assert!(unread.is_empty(), "these keys are neither read nor listed in without_effect.rs: {unread:#?}");
}

#[test]
fn the_manual_has_every_key() {
    const MARK: &str = "<!-- The rest is written from crates/config/src by the arch suite. -->\n";
    let path = root().join("docs/reference/configuration.md");
    let page = fs::read_to_string(&path).unwrap();
    let current = format!("{}{MARK}{}", page.split_once(MARK).unwrap().0, reference::markdown());
    if std::env::var("DROVER_GOLDEN").is_ok_and(|mode| mode == "write") {
        return fs::write(path, current).unwrap();
    }
    assert!(
        page == current,
        "docs/reference/configuration.md is out of date; run this test with DROVER_GOLDEN=write"
    );
}
