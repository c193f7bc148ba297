//! Reads the table of cases. Its first lines describe the format.

use std::collections::BTreeMap;

use super::job_file;

pub(super) struct Case {
    /// The key, or an entry of it if it is a map.
    pub(super) path: String,
    value: String,
    pub(super) proof: Vec<String>,
    /// The other settings of the job file, by path.
    context: BTreeMap<String, String>,
}

pub(super) fn read() -> Vec<Case> {
    let table = concat!(env!("CARGO_MANIFEST_DIR"), "/src/task/key_walk/cases.txt");
    let table = std::fs::read_to_string(table).unwrap();
    let (mut cases, mut places, mut shared) = (Vec::new(), "", "");
    for line in table.lines().filter(|line| !line.is_empty() && !line.starts_with('#')) {
        if let Some(heading) = line.strip_prefix('[') {
            (places, shared) = heading.split_once(']').unwrap();
            continue;
        }
        let cells: Vec<&str> = line.split(" | ").collect();
        for place in places.split(' ') {
            let (path, value) = setting(place, cells[0]);
            let others = shared.split(';').chain(cells.get(2).unwrap_or(&"").split(';'));
            let context = others.filter(|text| !text.is_empty()).map(|text| setting(place, text)).collect();
            cases.push(Case {
                path,
                value,
                proof: cells[1].split(' ').map(str::to_owned).collect(),
                context,
            });
        }
    }
    cases
}

fn setting(place: &str, text: &str) -> (String, String) {
    let (path, value) = text.trim().split_once(" = ").unwrap_or_else(|| panic!("{text:?} sets nothing"));
    let path = match path.strip_prefix('/') {
        Some(from_job) => from_job.to_owned(),
        None if place.is_empty() => path.to_owned(),
        None => format!("{place}.{path}"),
    };
    (path, value.to_owned())
}

impl Case {
    /// The job file without the key, and with it.
    pub(super) fn files(&self) -> [String; 2] {
        let mut with = self.context.clone();
        with.insert(self.path.clone(), self.value.clone());
        [&self.context, &with].map(job_file::text)
    }

    pub(super) fn covers(&self, key: &str) -> bool {
        let block = self.block().and_then(|name| Some(&self.path[..self.path.find(name)? + name.len()]));
        let is_below = |inner: &str, outer: &str| format!("{inner}.").starts_with(&format!("{outer}."));
        is_below(&self.path, key) || block.is_some_and(|block| is_below(key, block))
    }

    /// What a refusal or a warning has to name.
    pub(super) fn name(&self) -> &str {
        self.block().or_else(|| self.path.rsplit('.').find(|name| *name != "k")).unwrap()
    }

    fn block(&self) -> Option<&str> {
        self.proof
            .get(1)?
            .strip_suffix(".*")
            .filter(|_| ["refused", "warned", "passed"].contains(&&*self.proof[0]))
    }
}
