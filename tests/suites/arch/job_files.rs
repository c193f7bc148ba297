//! Checks that `docs/reference/job-files.md` has every key of a job file, and that its example is a valid job.

mod defaults;
mod reference;

use std::fs;

use super::files::root;

const PAGE: &str = "docs/reference/job-files.md";

#[test]
fn the_reference_has_every_key_of_a_job_file() {
    const MARK: &str = "<!-- The rest is written from crates/jobspec/src/schema by the arch suite. -->\n";
    let path = root().join(PAGE);
    let page = fs::read_to_string(&path).unwrap();
    let current = format!("{}{MARK}{}", page.split_once(MARK).unwrap().0, reference::markdown());
    if std::env::var("DROVER_GOLDEN").is_ok_and(|mode| mode == "write") {
        return fs::write(path, current).unwrap();
    }
    assert!(page == current, "{PAGE} is out of date; run this test with DROVER_GOLDEN=write");
}

#[test]
fn the_job_file_of_the_reference_is_valid_without_warnings() {
    let page = fs::read_to_string(root().join(PAGE)).unwrap();
    let (file, _) = page.split_once("```hcl\n").unwrap().1.split_once("```").unwrap();
    let job = defaults::stored(file).unwrap();
    assert_eq!(job.validate_up_to(100, 100).err().map(|faults| faults.to_string()), None);
    assert_eq!(job.warnings(false), Vec::<String>::new());
}
