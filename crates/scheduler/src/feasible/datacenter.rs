//! Datacenters with globs: `*` stands for any run of characters.

use model::name_rules::glob;

/// True when a datacenter is one of those wanted.
pub fn matches_any(wanted: &[String], datacenter: &str) -> bool {
    wanted.iter().any(|pattern| glob(pattern.as_bytes(), datacenter.as_bytes()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn stars_match_any_run() {
        let any = |pattern: &str, text| matches_any(&[pattern.to_owned()], text);
        assert!(any("*", "dc1") && any("dc*", "dc1") && any("*-eu-*", "a-eu-1") && any("dc1", "dc1"));
        assert!(!any("dc", "dc1") && !any("*2", "dc1") && !any("", "dc1"));
    }
}
