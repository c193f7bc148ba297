//! Rows of access control: one tag for each kind of object, and one for the index of the bootstrap.

use std::sync::Arc;

use model::acl::Kind;
use model::codec::encode;

use super::{RowError, RowKey, read};
use crate::state::State;

pub(super) const FIRST: u8 = 48;
pub(super) const BOOTSTRAP: u8 = 54;

/// The kinds in the order of their tags, with the names of their tables.
const TABLES: [(Kind, &str); 6] = [
    (Kind::Policy, "ACL Policies"),
    (Kind::Token, "ACL Tokens"),
    (Kind::Role, "ACL Roles"),
    (Kind::AuthMethod, "ACL Auth Methods"),
    (Kind::BindingRule, "ACL Binding Rules"),
    (Kind::OneTimeToken, "One-Time Tokens"),
];

impl RowKey {
    pub(crate) fn acl(kind: Kind, id: &str) -> Self {
        let before = TABLES.iter().take_while(|(other, _)| *other != kind).count();
        RowKey::new(&[&[FIRST + before as u8], id.as_bytes()])
    }

    pub(crate) fn acl_bootstrap() -> Self {
        RowKey::new(&[&[BOOTSTRAP]])
    }

    /// `None` for the row of the bootstrap.
    pub(super) fn acl_table(&self) -> Option<(Kind, &'static str)> {
        TABLES.get(usize::from(self.tag().checked_sub(FIRST)?)).copied()
    }
}

impl State {
    pub(super) fn acl_row(&self, key: &RowKey) -> Option<Vec<u8>> {
        match key.acl_table() {
            Some((kind, _)) => self.acl.get(kind, key.name()?).map(|object| encode(&object)),
            None => (self.acl.bootstrap_index > 0).then(|| encode(&self.acl.bootstrap_index)),
        }
    }

    pub(super) fn acl_keys(&self) -> impl Iterator<Item = RowKey> + '_ {
        let (acl, key) = (&self.acl, |kind| move |id: &String| RowKey::acl(kind, id));
        acl.policies
            .names()
            .map(key(Kind::Policy))
            .chain(acl.tokens.names().map(key(Kind::Token)))
            .chain(acl.roles.names().map(key(Kind::Role)))
            .chain(acl.auth_methods.names().map(key(Kind::AuthMethod)))
            .chain(acl.binding_rules.names().map(key(Kind::BindingRule)))
            .chain(acl.one_time_tokens.names().map(key(Kind::OneTimeToken)))
            .chain((acl.bootstrap_index > 0).then(RowKey::acl_bootstrap))
    }

    pub(super) fn load_acl_row(&mut self, key: &RowKey, value: &[u8]) -> Result<(), RowError> {
        let acl = Arc::make_mut(&mut self.acl);
        match key.tag() {
            BOOTSTRAP => acl.bootstrap_index = read(key, value)?,
            _ => acl.insert(&read(key, value)?),
        }
        Ok(())
    }
}
