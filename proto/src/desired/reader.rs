//! The agent's end: puts a desired set together from its changes.

use model::codec::decode;
use model::csi::grant::rows::{self, Change, Rows};
use model::{AllocId, DesiredStatus};

use super::{Desired, DesiredAlloc};
use crate::v1::DesiredSet;

/// What one session has said so far.
#[derive(Default)]
pub struct Reader {
    set: Desired,
    rows: Rows,
}

/// A message cannot be read, so no later one of its session can be trusted. It gives no details, which could be secrets.
#[derive(Debug, thiserror::Error)]
#[error("a desired set has invalid {0}")]
pub struct Malformed(&'static str);

impl Reader {
    /// Returns the whole set, unless further parts of it follow.
    pub fn read(&mut self, message: &DesiredSet) -> Result<Option<&Desired>, Malformed> {
        let id = |text: &str| text.parse::<AllocId>().map_err(|_| Malformed("ids"));
        for alloc in &message.allocs {
            let wanted = DesiredAlloc {
                alloc_modify_index: alloc.alloc_modify_index,
                run: alloc.desired_status == DesiredStatus::Run.as_str(),
                no_shutdown_delay: alloc.no_shutdown_delay,
            };
            self.set.allocs.insert(id(&alloc.id)?, wanted);
        }
        for removed in &message.removed {
            self.set.allocs.remove(&id(removed)?);
        }
        for change in &message.volume_changes {
            match decode::<Change>(change).map_err(|_| Malformed("volumes"))? {
                (key, Some(row)) => self.rows.insert(key, row),
                (key, None) => self.rows.remove(&key),
            };
        }
        if message.has_more {
            return Ok(None);
        }
        let volumes = rows::join(&self.rows);
        (self.set.index, self.set.volumes) = (message.index, volumes.ok_or(Malformed("volumes"))?);
        Ok(Some(&self.set))
    }
}
