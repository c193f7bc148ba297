//! Asks `nvidia-smi` for the models and attributes of NVIDIA's cards, which CDI files lack.

use std::collections::BTreeMap;
use std::io::ErrorKind;
use std::process::Stdio;
use std::time::Duration;

use sorting::Inserted;
use tokio::process::Command;
use tokio::time::Instant;

use drivers::device_settings::Nvidia;

pub(super) const KIND: &str = "nvidia.com/gpu";
const PROGRAM: &str = "nvidia-smi";
const TIMEOUT: Duration = Duration::from_secs(20);
/// The field of `nvidia-smi`, the attribute's name in Nomad's plugin, and its unit.
const ATTRIBUTES: [(&str, &str, &str); 6] = [
    ("memory.total", "memory", " MiB"),
    ("power.limit", "power", " W"),
    ("clocks.max.graphics", "cores_clock", " MHz"),
    ("clocks.max.memory", "memory_clock", " MHz"),
    ("driver_version", "driver_version", ""),
    ("persistence_mode", "persistence_mode", ""),
];

#[derive(Debug)]
pub(super) struct Card {
    pub(super) index: String,
    pub(super) uuid: String,
    pub(super) model: String,
    pub(super) attributes: BTreeMap<String, String>,
    /// The last run has listed it.
    pub(super) answers: bool,
}

/// Every card that `nvidia-smi` has listed. One that stops answering keeps its model, under which allocations hold it.
#[derive(Debug, Default)]
pub(super) struct Cards {
    pub(super) by_uuid: BTreeMap<String, Card>,
    /// The machine has the program, so a card that it does not list is broken.
    pub(super) installed: bool,
    asked_at: Option<Instant>,
    failure: Option<String>,
}

impl Cards {
    /// Runs the program, unless it has run within the period.
    pub(super) async fn refresh(&mut self, settings: &Nvidia) {
        if self.asked_at.is_some_and(|at| at.elapsed() < settings.period) {
            return;
        }
        let answer = ask().await;
        self.asked_at = Some(Instant::now());
        let failure = answer.as_ref().err().map(ToString::to_string);
        if let Some(why) = failure.as_ref().filter(|_| failure != self.failure) {
            tracing::warn!(why, "{PROGRAM} does not list the cards");
        }
        self.failure = failure;
        self.take(answer.as_deref().unwrap_or_default());
        self.installed = !answer.is_err_and(|error| error.kind() == ErrorKind::NotFound);
    }

    /// Takes over the output of one run.
    pub(super) fn take(&mut self, listing: &str) {
        self.by_uuid.values_mut().for_each(|card| card.answers = false);
        self.by_uuid.extend(listing.lines().filter_map(card).map(|card| (card.uuid.clone(), card)));
        self.installed = true;
    }

    /// The card with one of these names. A UUID counts first, because indexes shift when a card is lost.
    pub(super) fn find(&self, names: &[String]) -> Option<&Card> {
        if let Some(uuid) = names.iter().find(|name| is_uuid(name)) {
            return self.by_uuid.get(uuid);
        }
        let is_named = |card: &&Card| names.iter().any(|name| name.trim_start_matches("gpu") == card.index);
        self.by_uuid.values().filter(is_named).max_by_key(|card| card.answers)
    }
}

pub(super) fn is_uuid(name: &str) -> bool {
    // That of a Jetson has no prefix.
    name.starts_with("GPU-") || name.starts_with("MIG-") || uuid::Uuid::try_parse(name).is_ok()
}

/// True for a part of a card, which `nvidia-smi` does not list among the cards.
pub(super) fn is_partition(name: &str) -> bool {
    name.starts_with("MIG-") || name.contains(':')
}

/// With one broken card the program fails, but still lists the others.
async fn ask() -> std::io::Result<String> {
    let fields = ATTRIBUTES.map(|(field, ..)| field).join(",");
    let mut command = Command::new(PROGRAM);
    command.arg(format!("--query-gpu=index,uuid,name,{fields}")).arg("--format=csv,noheader,nounits");
    let output =
        tokio::time::timeout(TIMEOUT, command.stdin(Stdio::null()).kill_on_drop(true).output()).await??;
    let listing = String::from_utf8_lossy(&output.stdout).into_owned();
    if output.status.success() || listing.lines().any(|line| card(line).is_some()) {
        return Ok(listing);
    }
    let said = format!("{}: {listing}{}", output.status, String::from_utf8_lossy(&output.stderr));
    Err(std::io::Error::other(said.trim().chars().take(300).collect::<String>()))
}

fn card(line: &str) -> Option<Card> {
    let fields: Vec<&str> = line.split(',').map(str::trim).collect();
    let [index, uuid, model, values @ ..] = fields.as_slice() else { return None };
    // A value that a card lacks is in brackets, such as `[N/A]`.
    let known = ATTRIBUTES.iter().zip(values).filter(|(_, value)| !value.starts_with('['));
    let attributes = known.map(|((_, name, unit), value)| {
        ((*name).to_owned(), format!("{}{unit}", value.trim_end_matches(".00")))
    });
    (is_uuid(uuid) && values.len() == ATTRIBUTES.len()).then(|| Card {
        index: (*index).to_owned(),
        uuid: (*uuid).to_owned(),
        model: (*model).to_owned(),
        attributes: attributes.inserted(),
        answers: true,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_jetsons_card_has_a_uuid_without_a_prefix() {
        let values = ATTRIBUTES.map(|_| "[N/A]").join(", ");
        let found = card(&format!("0, 1b2c3d4e-0000-5111-8222-333344445555, Orin (nvgpu), {values}"));
        assert_eq!(found.map(|card| card.model).as_deref(), Some("Orin (nvgpu)"));
        assert!(card(&format!("0, [N/A], Orin, {values}")).is_none());
    }
}
