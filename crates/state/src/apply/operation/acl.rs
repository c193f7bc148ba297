//! Writes the objects of access control. Only what concurrent requests could break is checked here.

use std::sync::Arc;

use model::acl::{Kind, Object, Token, Written};

use super::DONE;
use crate::Rule;
use crate::apply::Tx;
use crate::command::acl::{AclChange, Resealed};
use crate::table::acl::Acl;
use crate::{Answer, Event, Refusal, RowKey, Table};

impl Tx<'_> {
    pub(super) fn change_acl(&mut self, change: &AclChange) -> Result<Answer, Refusal> {
        match change {
            AclChange::Bootstrap { token, reset_index } => self.bootstrap_acl(token, *reset_index),
            AclChange::Put { object, must_exist } => {
                check(self.state.acl(), object, *must_exist)?;
                Ok(self.put_acl(object.clone()))
            }
            AclChange::Delete { kind, ids } => {
                Ok(Answer::Deleted(ids.iter().filter(|id| self.delete_acl(*kind, id)).count() as u64))
            }
            AclChange::Reseal { secrets } => {
                secrets.iter().for_each(|secret| self.reseal(secret));
                Ok(DONE)
            }
        }
    }

    fn bootstrap_acl(&mut self, token: &Arc<Token>, reset_index: u64) -> Result<Answer, Refusal> {
        if reset_index != self.state.acl.bootstrap_index {
            return Err(Refusal::AclBootstrapped { reset_index: self.state.acl.bootstrap_index });
        }
        // The operator may choose a secret that a token already has.
        if let Some(twin) = self.state.acl.token_with_hash(&token.secret_hash).cloned() {
            self.delete_acl(Kind::Token, &twin.accessor_id);
        }
        Arc::make_mut(&mut self.state.acl).bootstrap_index = self.index;
        self.dirty.push(RowKey::acl_bootstrap());
        Ok(self.put_acl(Object::Token(token.clone())))
    }

    fn put_acl(&mut self, mut object: Object) -> Answer {
        // A copy from the authoritative region keeps the time at which it was created there.
        let create_time_ns = match object.written_mut().create_time_ns {
            given if given != 0 && self.has_rule(Rule::CopiesKeepTheirTime) => given,
            _ => self.now_ns,
        };
        let (kind, id) = object.key();
        let first = Written { create_index: self.index, create_time_ns, ..Written::default() };
        let before = self.take_acl(kind, id).map_or(first, |mut old| *old.written_mut());
        *object.written_mut() = Written { modify_index: self.index, modify_time_ns: self.now_ns, ..before };
        Arc::make_mut(&mut self.state.acl).insert(&object);
        self.events.push(Event::Acl { object: object.clone(), deleted: false });
        Answer::Acl(object)
    }

    fn delete_acl(&mut self, kind: Kind, id: &str) -> bool {
        let Some(object) = self.take_acl(kind, id) else { return false };
        self.events.push(Event::Acl { object, deleted: true });
        true
    }

    fn reseal(&mut self, Resealed { kind, id, old, new }: &Resealed) {
        let Some(mut object) = kind.and_then(|kind| self.take_acl(kind, id)) else { return };
        match &mut object {
            Object::Token(token) if token.secret == *old => Arc::make_mut(token).secret = new.clone(),
            Object::AuthMethod(method) if method.secret == *old => Arc::make_mut(method).secret = new.clone(),
            _ => {}
        }
        Arc::make_mut(&mut self.state.acl).insert(&object);
    }

    /// Removes an object and marks its row as changed.
    fn take_acl(&mut self, kind: Kind, id: &str) -> Option<Object> {
        self.dirty.push(RowKey::acl(kind, id));
        self.touch_table(Table::Acl);
        Arc::make_mut(&mut self.state.acl).remove(kind, id)
    }
}

fn check(acl: &Acl, object: &Object, must_exist: bool) -> Result<(), Refusal> {
    let (kind, id) = object.key();
    match object {
        _ if must_exist && acl.get(kind, id).is_none() => {
            Err(Refusal::AclObjectDeleted { id: id.to_owned() })
        }
        Object::Role(role) if acl.role_named(&role.name).is_some_and(|other| other.id != id) => {
            Err(Refusal::AclRoleExists { name: role.name.clone() })
        }
        Object::AuthMethod(method) if method.default => {
            let other = acl.auth_methods.starting_with("").find(|other| other.default && other.name != id);
            other.map_or(Ok(()), |other| Err(Refusal::DefaultAuthMethodExists { name: other.name.clone() }))
        }
        _ => Ok(()),
    }
}
