//! A new definition of a CSI volume.

use model::csi::{Replaced, Secrets, Volume};

#[test]
fn context_and_secrets_are_replaced_only_if_the_definition_says_so() {
    let map = |key: &str| [(key.to_owned(), "1".to_owned())].into();
    let old = Volume { context: map("old"), secrets: Secrets(map("key")), ..Volume::default() };
    let new = Volume { context: map("new"), ..Volume::default() };
    let merged = old.updated_by(new.clone(), Replaced::default()).unwrap();
    assert_eq!((merged.context.len(), &merged.secrets), (2, &old.secrets));
    assert_eq!(old.updated_by(new.clone(), Replaced { secrets: true, context: true }).unwrap(), new);
    assert!(!old.is_used_like(&merged));
}
