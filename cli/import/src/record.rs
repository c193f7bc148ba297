//! Remembers what the import has written, in variables of Drover's default namespace.
//!
//! An entry holds two indexes under a digest of the object's name, so it gives away neither names nor contents.

use std::collections::{BTreeMap, HashMap};

use api::variables::VariableDecrypted;
use serde_json::{Value, json};
use sha2::{Digest, Sha256};

use super::cluster::Cluster;
use super::kind::Kind;
use super::{Error, Name};

/// The path of a page, before its number.
pub(super) const PREFIX: &str = "drover/import/";
/// An entry has 65 bytes at most, and a variable 64 KiB. The rest is room for commands that run at the same time.
const PAGE_ENTRIES: usize = 800;
/// How often a page is read again because another command has written it.
const TRIES: u32 = 50;
const NAMESPACE: (&str, &str) = ("namespace", model::id::DEFAULT_NAMESPACE);

/// An object's modify indexes at the last time that both clusters had the same.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Entry {
    pub(super) nomad: u64,
    pub(super) drover: u64,
}

#[derive(Default)]
pub(super) struct Record {
    /// Each entry with the number of its page.
    entries: HashMap<String, (usize, Entry)>,
    unsaved: BTreeMap<usize, BTreeMap<String, String>>,
}

impl Record {
    pub(super) async fn load(drover: &Cluster) -> Result<Record, Error> {
        let mut record = Record::default();
        for stub in drover.list::<VariableDecrypted>("/v1/vars", &[NAMESPACE, ("prefix", PREFIX)]).await? {
            let Some(Ok(page)) = stub.path.strip_prefix(PREFIX).map(str::parse) else { continue };
            let stored: VariableDecrypted = drover.find(&path(page), &[NAMESPACE]).await?.unwrap_or_default();
            for (digest, value) in stored.items.iter().flatten() {
                record.entries.extend(parse(value).map(|entry| (digest.clone(), (page, entry))));
            }
        }
        Ok(record)
    }

    pub(super) fn get(&self, kind: Kind, name: &Name) -> Option<Entry> {
        self.entries.get(&digest(kind, name)).map(|(_, entry)| *entry)
    }

    /// Changes an entry until [`Record::save`] stores it.
    pub(super) fn set(&mut self, kind: Kind, name: &Name, entry: Entry) {
        let digest = digest(kind, name);
        let page = match self.entries.get(&digest) {
            Some((_, old)) if *old == entry => return,
            Some((page, _)) => *page,
            None => self.entries.len() / PAGE_ENTRIES,
        };
        let value = format!("{} {}", entry.nomad, entry.drover);
        self.unsaved.entry(page).or_default().insert(digest.clone(), value);
        self.entries.insert(digest, (page, entry));
    }

    pub(super) async fn save(&mut self, drover: &Cluster) -> Result<(), Error> {
        for (page, changes) in std::mem::take(&mut self.unsaved) {
            let mut tries = 1;
            while let Err(error) = merge(drover, &path(page), &changes).await {
                if error.status() != Some(409) || tries == TRIES {
                    return Err(error);
                }
                tries += 1;
            }
        }
        Ok(())
    }
}

async fn merge(drover: &Cluster, path: &str, changes: &BTreeMap<String, String>) -> Result<(), Error> {
    let stored: VariableDecrypted = drover.find(path, &[NAMESPACE]).await?.unwrap_or_default();
    let mut entries = stored.items.unwrap_or_default();
    entries.extend(changes.clone());
    let index = stored.modify_index.to_string();
    drover.put::<Value>(path, &[NAMESPACE, ("cas", &index)], &json!({ "Items": entries })).await.map(drop)
}

fn path(page: usize) -> String {
    format!("/v1/var/{PREFIX}{page}")
}

fn digest(kind: Kind, name: &Name) -> String {
    let named = json!([kind.layout().noun, name.namespace, name.key]).to_string();
    hex::encode(&Sha256::digest(named)[..12])
}

fn parse(value: &str) -> Option<Entry> {
    let (nomad, drover) = value.split_once(' ')?;
    Some(Entry { nomad: nomad.parse().ok()?, drover: drover.parse().ok()? })
}
