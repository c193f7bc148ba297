//! Keeps the certificates and leases in a running task's templates. A restarted agent that asked Vault for new ones
//! would change the files, and so restart the task.

use std::collections::BTreeSet;

use ::template::VaultRead;
use serde_json::json;
use sha2::{Digest, Sha256};
use sorting::Inserted;
use workdir::TaskDirs;

use crate::peers::vault::held::Held;
use crate::task::kept;

const PREFIX: &str = "vault-";

#[derive(Clone)]
pub(crate) struct HeldSecrets(TaskDirs);

impl HeldSecrets {
    pub(crate) fn new(dirs: TaskDirs) -> Self {
        HeldSecrets(dirs)
    }

    pub(super) fn get(&self, read: &VaultRead) -> Option<Held> {
        kept::read(&self.0, &format!("{}/{}", kept::OF_START, name(read)))
    }

    pub(super) fn put(&self, read: &VaultRead, secret: &Held) {
        kept::write_or_warn(&self.0, &format!("{}/{}", kept::OF_START, name(read)), secret);
    }

    pub(super) fn remove(&self, read: &VaultRead) {
        kept::forget(&self.0, &name(read));
    }

    /// Removes all others.
    pub(super) fn retain<'a>(&self, reads: impl Iterator<Item = &'a VaultRead>) {
        let used: BTreeSet<String> = reads.map(name).inserted();
        let Ok(held) = self.0.open_control().and_then(|control| control.dir(kept::OF_START)) else { return };
        let found: Vec<_> = held.names().into_iter().flatten().collect();
        for file in found {
            let file = file.to_string_lossy();
            if file.starts_with(PREFIX) && !used.contains(&*file) {
                kept::forget(&self.0, &file);
            }
        }
    }
}

fn name(VaultRead { path, list, write, issue }: &VaultRead) -> String {
    let digest = Sha256::digest(json!([path, list, write, issue]).to_string());
    format!("{PREFIX}{}", hex::encode(digest))
}
