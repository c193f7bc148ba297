//! What the job alone shows about an artifact.

use model::job::Artifact;
use model::{Job, Task, TaskGroup};

#[test]
fn a_directory_over_http_must_be_an_archive() {
    for (source, is_refused) in [
        ("https://a.example/site/", true),
        ("https://a.example/app.git", true),
        ("https://a.example/a.tar.gz//sub?v=1", false),
        ("https://a.example/latest?archive=zip", false),
        ("https://a.example/${meta.file}", false),
        ("git::https://a.example/app.git", false),
    ] {
        let artifact =
            Artifact { getter_source: source.into(), getter_mode: Some("dir".into()), ..Artifact::default() };
        let task = Task { artifacts: vec![artifact].into(), ..Task::default() };
        let group = TaskGroup { tasks: vec![task], ..TaskGroup::default() };
        let faults = Job { task_groups: vec![group].into(), ..Job::default() }.validate().unwrap_err();
        assert_eq!(faults.to_string().contains("HTTP cannot list a directory"), is_refused, "{source}");
    }
}
