//! The stylesheet, the icon and the scripts, which are part of the program.

use std::hash::{DefaultHasher, Hash, Hasher};
use std::sync::LazyLock;

const SCRIPT: &str = "text/javascript; charset=utf-8";
const FILES: [(&str, &str, &str); 10] = [
    ("style.css", "text/css; charset=utf-8", include_str!("../assets/style.css")),
    ("icon.svg", "image/svg+xml", include_str!("../assets/icon.svg")),
    ("main.js", SCRIPT, include_str!("../assets/main.js")),
    ("patch.js", SCRIPT, include_str!("../assets/patch.js")),
    ("live.js", SCRIPT, include_str!("../assets/live.js")),
    ("keys.js", SCRIPT, include_str!("../assets/keys.js")),
    ("editor.js", SCRIPT, include_str!("../assets/editor.js")),
    ("log.js", SCRIPT, include_str!("../assets/log.js")),
    ("terminal.js", SCRIPT, include_str!("../assets/terminal.js")),
    ("cluster.js", SCRIPT, include_str!("../assets/cluster.js")),
];

/// The content type and the text of a file.
pub fn get(name: &str) -> Option<(&'static str, &'static str)> {
    FILES.iter().find(|(file, ..)| *file == name).map(|(_, content_type, text)| (*content_type, *text))
}

/// A hash of all files. It is part of their URLs, so that browsers may keep them for ever.
pub fn version() -> &'static str {
    static VERSION: LazyLock<String> = LazyLock::new(|| {
        let mut hasher = DefaultHasher::new();
        FILES.hash(&mut hasher);
        format!("{:x}", hasher.finish())
    });
    &VERSION
}
