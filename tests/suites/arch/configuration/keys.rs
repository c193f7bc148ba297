//! Reads the configuration's keys from the declarations of its types.

use std::collections::BTreeMap;
use std::fs;

use crate::arch::files::sources;

const CONFIG: &str = "crates/config/src";

#[derive(Clone, Default)]
pub(super) struct Key {
    /// The dotted path of the block around it; empty at the top.
    pub(super) block: String,
    pub(super) name: String,
    pub(super) rust_type: String,
    pub(super) comment: String,
    pub(super) is_block: bool,
}

impl Key {
    pub(super) fn has_effect(&self) -> bool {
        !config::WITHOUT_EFFECT.iter().any(|group| group.keys.contains(&self.path().as_str()))
    }

    pub(super) fn path(&self) -> String {
        format!("{}.{}", self.block, self.name).trim_start_matches('.').to_owned()
    }
}

/// All keys in the order of their declaration, each block followed by its keys.
pub(super) fn all() -> Vec<Key> {
    below(&structs(), "Config", "")
}

fn below(structs: &BTreeMap<String, Vec<Key>>, name: &str, block: &str) -> Vec<Key> {
    let mut keys = Vec::new();
    for field in structs.get(name).into_iter().flatten() {
        let key = Key { block: block.to_owned(), ..field.clone() };
        let innermost = field.rust_type.trim_end_matches('>').rsplit([' ', '<', ':']).next().unwrap();
        let inside = below(structs, innermost, &key.path());
        keys.push(Key { is_block: !inside.is_empty(), ..key });
        keys.extend(inside);
    }
    keys
}

/// The fields of each struct, by its name.
fn structs() -> BTreeMap<String, Vec<Key>> {
    let mut structs = BTreeMap::new();
    for path in sources().into_iter().filter(|path| path.to_string_lossy().contains(CONFIG)) {
        for declaration in fs::read_to_string(path).unwrap().split("\npub struct ").skip(1) {
            if let Some((name, body)) = declaration.split_once(" {\n") {
                structs.insert(name.to_owned(), fields(body));
            }
        }
    }
    structs
}

fn fields(body: &str) -> Vec<Key> {
    let (mut fields, mut comment, mut skipped) = (Vec::new(), Vec::new(), false);
    for line in body.lines().take_while(|line| *line != "}").map(str::trim) {
        comment.extend(line.strip_prefix("/// "));
        skipped |= line.contains("skip_deserializing");
        if let Some((name, rust_type)) = line.strip_prefix("pub ").and_then(|field| field.split_once(": ")) {
            let (name, rust_type) = (name.to_owned(), rust_type.trim_end_matches(',').to_owned());
            let comment = std::mem::take(&mut comment).join(" ");
            if !std::mem::take(&mut skipped) {
                fields.push(Key { name, rust_type, comment, ..Key::default() });
            }
        }
    }
    fields
}
