//! Reads the table "What each permission shows" of the manual.

use super::callers::Caller;

/// A row allows these only if it names them in full.
const SECRETS: [&str; 2] = ["volume.Secrets", "volume.MountOptions.MountFlags"];

/// The code spans of one row's cells. A row without rights is for any right in the namespace, and one without routes
/// for all routes.
#[derive(Debug)]
pub(super) struct Allowance {
    rights: Vec<String>,
    fields: Vec<String>,
    routes: Vec<String>,
}

pub(super) fn allowances() -> Vec<Allowance> {
    let page =
        std::fs::read_to_string(concat!(env!("CARGO_MANIFEST_DIR"), "/../docs/reference/access-control.md"))
            .unwrap();
    let section = page.split("\n## ").find(|part| part.starts_with("What each permission shows")).unwrap();
    let row = |line: &str| {
        let spans = |cell| {
            line.split('|').nth(cell).unwrap().split('`').skip(1).step_by(2).map(str::to_owned).collect()
        };
        Allowance { rights: spans(1), fields: spans(2), routes: spans(3) }
    };
    section.lines().filter(|line| line.starts_with('|')).skip(2).map(row).collect()
}

pub(super) fn is_secret(field: &str) -> bool {
    SECRETS.contains(&field)
}

impl Allowance {
    pub(super) fn covers(&self, caller: &Caller, is_of_team: bool, route: &str, field: &str) -> bool {
        (self.rights.iter().any(|right| caller.has(right)) || self.rights.is_empty() && is_of_team)
            && (self.routes.iter().any(|prefix| route.starts_with(prefix)) || self.routes.is_empty())
            && self.fields.iter().any(|allowed| {
                allowed == field || !is_secret(field) && field.starts_with(&format!("{allowed}."))
            })
    }
}
