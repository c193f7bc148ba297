//! When an update gets canaries.
//!
//! A group with `update.canary` gets them if any of its allocations calls for them. A deployment has canaries from its
//! beginning or not at all, so an allocation that may be in the way only later counts too.

/// How far the new version has come.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Stage {
    /// It can begin now.
    Due,
    /// It has to wait for another job or another region. Until then, allocations are replaced in their old version.
    Waiting,
    /// It is an automatic revert, which begins now. Its version has worked, and no operator is there to promote it.
    Returning,
    /// It has a deployment, or has had a successful one.
    Begun,
}

/// What the new version means for an allocation of an older one.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Difference {
    /// Its tasks have to be started anew.
    Tasks,
    /// The new version rules its node out.
    ThisNode,
    /// It can be updated in place, but the new version may rule out nodes that its own allows.
    OtherNodes,
    /// It can be updated in place, wherever it runs.
    Harmless,
    /// It is of the same revision, and has to move only because its node has changed. There is nothing to try out.
    ChangedNode,
}

/// What becomes of that allocation without the update.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Outlook {
    /// It runs, or may still run on a node that is away.
    Stays,
    /// It has failed or was told to migrate, and may get a successor of its own version.
    Ends,
    /// It is gone, and leaves nothing to protect.
    Gone,
}

pub(crate) fn calls_for_canaries(stage: Stage, difference: Difference, outlook: Outlook) -> bool {
    match (stage, difference, outlook) {
        (Stage::Begun | Stage::Returning, ..) | (_, Difference::Harmless | Difference::ChangedNode, _) => {
            false
        }
        // By the time that it begins, the old version may run in this slot again, and on any of its nodes.
        (Stage::Waiting, ..) => true,
        (Stage::Due, Difference::Tasks, Outlook::Stays | Outlook::Ends) => true,
        (Stage::Due, Difference::ThisNode, Outlook::Stays) => true,
        (Stage::Due, ..) => false,
    }
}

#[cfg(test)]
mod tests {
    use super::Difference::*;
    use super::*;

    #[test]
    fn the_rule_is_this_table() {
        let differences = [Tasks, ThisNode, OtherNodes, Harmless, ChangedNode];
        // One word for each difference, and in it one letter for each outlook.
        for (stage, row) in [
            (Stage::Due, "yyn ynn nnn nnn nnn"),
            (Stage::Waiting, "yyy yyy yyy nnn nnn"),
            (Stage::Returning, "nnn nnn nnn nnn nnn"),
            (Stage::Begun, "nnn nnn nnn nnn nnn"),
        ] {
            let letter =
                |difference, outlook| if calls_for_canaries(stage, difference, outlook) { 'y' } else { 'n' };
            let word = |difference| {
                String::from_iter(
                    [Outlook::Stays, Outlook::Ends, Outlook::Gone].map(|to| letter(difference, to)),
                )
            };
            assert_eq!(differences.map(word).join(" "), row, "{stage:?}");
        }
    }
}
