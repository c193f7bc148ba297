//! The `schedule` block, which confines a policy or a check to certain times.

use model::cron::{Cron, Zone};

use super::block::{Block, PolicyError};

#[derive(Debug, Clone, PartialEq)]
pub(super) struct Schedule {
    start: Cron,
    end: End,
}

#[derive(Debug, Clone, PartialEq)]
enum End {
    At(Box<Cron>),
    AfterNs(i64),
}

impl Schedule {
    /// Reads the `schedule` of a policy or a check, if it has one.
    pub(super) fn read(owner: &Block) -> Result<Option<Schedule>, PolicyError> {
        let Some(block) = owner.block("schedule") else { return Ok(None) };
        let start = block.cron("start")?.ok_or(PolicyError::Missing("the schedule's start"))?;
        let end = match (block.cron("end")?, block.duration_ns("duration")?) {
            (Some(end), None) => End::At(Box::new(end)),
            (None, Some(ns)) => End::AfterNs(ns),
            _ => {
                let expected = "given either an end or a duration";
                return Err(PolicyError::Invalid { key: "schedule", expected });
            }
        };
        Ok(Some(Schedule { start, end }))
    }

    /// True from a start, which is included, to the next end, which is not. Times are UTC.
    pub(super) fn is_open(&self, now_ns: i64) -> bool {
        let Ok(utc) = Zone::named("") else { return false };
        let start_after = |ns| self.start.next(&utc, ns);
        match &self.end {
            End::AfterNs(ns) => {
                start_after(now_ns.saturating_sub(*ns).max(0)).is_some_and(|start| start <= now_ns)
            }
            // The last start lies after the last end exactly if an end comes next.
            End::At(end) => {
                end.next(&utc, now_ns).is_some_and(|end| start_after(now_ns).is_none_or(|start| end < start))
            }
        }
    }
}
