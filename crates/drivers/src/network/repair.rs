//! Puts back the firewall rules and bridges of CNI attachments.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use model::AllocId;
use sorting::Inserted;
use tokio::time::Instant;

use super::upkeep::Member;
use crate::cni::footprint::{ReconnectError, bridge_index};
use crate::cni::{Attachment, Settings, rules};
use crate::firewall::{self, Firewall, FirewallError};

const FIRST_PAUSE: Duration = Duration::from_secs(5);
const LONGEST_PAUSE: Duration = Duration::from_secs(120);
/// After this time without a repair, the pauses begin anew.
const QUIET: Duration = Duration::from_secs(300);

#[derive(Debug, thiserror::Error)]
pub(super) enum RepairError {
    #[error(transparent)]
    Firewall(#[from] FirewallError),
    #[error(transparent)]
    Bridge(#[from] ReconnectError),
}

/// An allocation that CNI plugins have attached.
pub(super) struct Attached {
    pub(super) member: Member,
    pub(super) attachment: Attachment,
    pub(super) lacks_rules: bool,
    pub(super) lacks_bridge: bool,
}

impl Attached {
    pub(super) fn is_damaged(&self) -> bool {
        self.lacks_rules || self.lacks_bridge
    }
}

/// Keeps the agent from fighting a program that removes its rules again and again.
#[derive(Default)]
pub(super) struct Throttle(Option<(Instant, u32)>);

impl Throttle {
    /// True if an attempt may begin now, which it then counts.
    pub(super) fn admits(&mut self, now: Instant) -> bool {
        let backoff = runtime::Backoff::new(FIRST_PAUSE, LONGEST_PAUSE);
        let repeats = match self.0 {
            Some((last, repeats)) if now < last + backoff.ceiling_after(repeats) => return false,
            Some((last, repeats)) if now < last + QUIET => repeats.saturating_add(1),
            _ => 0,
        };
        self.0 = Some((now, repeats));
        true
    }
}

pub(super) async fn read_firewall(all: &[Attached]) -> Result<Firewall, FirewallError> {
    let with_v6 = all.iter().any(|one| one.attachment.has_v6());
    Firewall::read(with_v6).await
}

pub(super) fn check_rules(all: &mut [Attached], firewall: &Firewall, settings: &Settings) {
    let present: BTreeSet<_> = firewall.rules.iter().inserted();
    for Attached { member, attachment, lacks_rules, .. } in all {
        if attachment.footprint.is_none() {
            attachment.footprint = Some(settings.footprint(attachment, member.id, firewall));
            // Without the record, it is only learned again.
            let _ = attachment.save(&member.root);
        }
        *lacks_rules = attachment.rules().iter().any(|rule| !present.contains(rule));
    }
}

pub(super) fn check_bridges(all: &mut [Attached]) {
    let mut indexes = BTreeMap::new();
    for Attached { attachment, lacks_bridge, .. } in all {
        *lacks_bridge = attachment.bridge().is_some_and(|(name, index)| {
            *indexes.entry(name.clone()).or_insert_with(|| bridge_index(name)) != Some(*index)
        });
    }
}

/// Adds the text of an event for each allocation that it has repaired.
pub(super) async fn put_back_rules(
    all: &mut [Attached],
    before: &Firewall,
    settings: &Settings,
    events: &mut Vec<(AllocId, &'static str)>,
) -> Result<(), RepairError> {
    let wanted: Vec<_> = all.iter().flat_map(|one| one.attachment.rules()).collect();
    for (table, commands) in rules::repair(before, &wanted) {
        firewall::change(&table, &commands).await?;
    }
    let after = read_firewall(all).await?;
    for one in all.iter_mut().filter(|one| one.lacks_rules) {
        // Another release of iptables may print the same rules in other words, which would be missed for ever.
        let printed = settings.footprint(&one.attachment, one.member.id, &after).rules;
        if let Some(footprint) = &mut one.attachment.footprint
            && printed.len() >= footprint.rules.len()
            && printed != footprint.rules
        {
            footprint.rules = printed;
            let _ = one.attachment.save(&one.member.root);
        }
        one.lacks_rules = false;
        events.push((
            one.member.id,
            "The firewall rules of the allocation's network were lost, and are put back",
        ));
    }
    Ok(())
}

/// The rules must be back first, or the plugins would put theirs in front of the operator's.
pub(super) async fn put_back_bridges(
    all: Vec<&mut Attached>,
    settings: &Settings,
    events: &mut Vec<(AllocId, &'static str)>,
) -> Result<(), RepairError> {
    let mut outcome = Ok(());
    for one in all {
        match settings.reconnect(&mut one.attachment, one.member.id, &one.member.root).await {
            Ok(()) => {
                one.lacks_bridge = false;
                events.push((
                    one.member.id,
                    "The bridge of the allocation's network was lost, and is put back",
                ));
            }
            Err(error) => outcome = outcome.and(Err(error.into())),
        }
    }
    outcome
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn repairs_become_rarer_until_there_is_quiet() {
        let (mut backoff, start) = (Throttle::default(), Instant::now());
        let admitted =
            (0..400).chain(1000..1010).filter(|second| backoff.admits(start + Duration::from_secs(*second)));
        assert_eq!(Vec::from_iter(admitted), [0, 5, 15, 35, 75, 155, 275, 395, 1000, 1005]);
    }
}
