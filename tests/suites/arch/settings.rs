//! Every key of a configuration file does what it says, or is listed among those that have no effect, which agents name at
//! their start.

use std::fs;
use std::path::Path;

/// A key: the block it stands in, its name, and what it holds.
struct Key {
    block: String,
    name: String,
    holds: String,
}

fn keys(config: &Path) -> Vec<Key> {
    let mut keys = Vec::new();
    for entry in fs::read_dir(config).unwrap() {
        let text = fs::read_to_string(entry.unwrap().path()).unwrap();
        let mut block = None;
        for (before, line) in text.lines().zip(text.lines().skip(1)) {
            if line.starts_with('}') {
                block = None;
            } else if let Some(name) = line.strip_prefix("pub struct ")
                && before.contains("deserialize = \"snake_case\"")
            {
                block = name.strip_suffix(" {").map(str::to_owned);
            } else if let (Some(block), Some((name, holds))) =
                (&block, line.strip_prefix("    pub ").and_then(|key| key.split_once(": ")))
            {
                keys.push(Key { block: block.clone(), name: name.to_owned(), holds: holds.to_owned() });
            }
        }
    }
    keys
}

/// Whether a field of that name is read anywhere.
fn is_read(name: &str, code: &str) -> bool {
    let dotted = format!(".{name}");
    code.match_indices(&dotted).any(|(at, _)| {
        let next = code[at + dotted.len()..].chars().next();
        !next.is_some_and(|next| next.is_alphanumeric() || next == '_')
    })
}

/// A block that is listed stands for all that is in it.
fn in_listed(keys: &[Key], block: &str, listed: &dyn Fn(&str) -> bool) -> bool {
    let mut holders = keys.iter().filter(|key| key.holds.contains(block));
    holders.any(|key| listed(&key.name) || in_listed(keys, &key.block, listed))
}

#[test]
fn every_key_is_read_or_named_at_the_start() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).parent().unwrap();
    let config = root.join("crates/runtime/src/config");
    let keys = keys(&config);
    assert!(keys.len() > 100, "the keys are written in another way: {}", keys.len());
    let lists = fs::read_to_string(config.join("unsupported.rs")).unwrap();
    let listed = |name: &str| lists.contains(&format!(".{name}\"")) || lists.contains(&format!("\"{name}\""));
    // What only checks or tests a key does nothing with it.
    let idle = ["merge.rs", "validate.rs", "tests.rs", "unsupported.rs"];
    let reads = |path: &Path| {
        let rooms = ["crates/runtime/src", "cli/src/agent", "client-agent/src", "server/src/metrics"];
        let name = path.file_name().unwrap().to_string_lossy().into_owned();
        rooms.iter().any(|room| path.starts_with(root.join(room))) && !idle.contains(&name.as_str())
    };
    let sources = super::files::sources();
    let code: String =
        sources.iter().filter(|path| reads(path)).map(|path| fs::read_to_string(path).unwrap()).collect();
    let idle = |key: &&Key| {
        !is_read(&key.name, &code) && !listed(&key.name) && !in_listed(&keys, &key.block, &listed)
    };
    let idle = keys.iter().filter(idle);
    let idle: Vec<String> = idle.map(|key| format!("{}.{}", key.block, key.name)).collect();
    assert!(idle.is_empty(), "nothing reads these keys, and nothing says so: {idle:#?}");
}
