//! The index of the groups of a job.

use model::job::{Groups, TaskGroup};

#[test]
fn a_change_renews_the_index_and_leaves_other_copies_alone() {
    let group = |count| TaskGroup { name: format!("g{count}"), count, ..TaskGroup::default() };
    let count = |groups: &Groups, name| groups.named(name).map(|group| group.count);
    let before: Groups = (0..20).map(group).collect();
    assert_eq!(count(&before, "g7"), Some(7));
    let mut after = before.clone();
    after[0].name = "other".into();
    assert_eq!([count(&after, "g7"), count(&after, "g0"), count(&before, "g0")], [Some(7), None, Some(0)]);
}
