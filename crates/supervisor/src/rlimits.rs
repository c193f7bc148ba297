//! The resource limits of tasks, which do not depend on how the agent was started.

use std::collections::BTreeMap;

use nix::sys::resource::{RLIM_INFINITY as UNLIMITED, Resource, getrlimit, setrlimit};
use serde::{Deserialize, Serialize};

const MIB: u64 = 1 << 20;
/// The limits that an operator may set, each with its soft and hard default. They are at least those of systemd.
const SETTABLE: [(&str, Resource, (u64, u64)); 8] = [
    ("core", Resource::RLIMIT_CORE, (0, UNLIMITED)),
    ("memlock", Resource::RLIMIT_MEMLOCK, (8 * MIB, 8 * MIB)),
    ("msgqueue", Resource::RLIMIT_MSGQUEUE, (819_200, 819_200)),
    ("nice", Resource::RLIMIT_NICE, (0, 0)),
    ("nofile", Resource::RLIMIT_NOFILE, (65_536, 524_288)),
    ("nproc", Resource::RLIMIT_NPROC, (UNLIMITED, UNLIMITED)),
    ("rtprio", Resource::RLIMIT_RTPRIO, (0, 0)),
    ("stack", Resource::RLIMIT_STACK, (8 * MIB, UNLIMITED)),
];
const LIFTED: [Resource; 7] = [
    Resource::RLIMIT_AS,
    Resource::RLIMIT_CPU,
    Resource::RLIMIT_DATA,
    Resource::RLIMIT_FSIZE,
    Resource::RLIMIT_LOCKS,
    Resource::RLIMIT_RSS,
    Resource::RLIMIT_SIGPENDING,
];

/// The soft and hard limits that differ from the defaults, by name.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Rlimits(BTreeMap<String, (u64, u64)>);

/// An entry of `client.task_rlimits` that cannot be used.
#[derive(Debug, thiserror::Error)]
pub enum RlimitError {
    #[error("client.task_rlimits has no limit {0:?}; the names are {names}", names = SETTABLE.map(|limit| limit.0).join(", "))]
    Name(String),
    #[error(
        "client.task_rlimits.{0} must be a number, \"unlimited\", or \"SOFT:HARD\" with SOFT at most HARD"
    )]
    Value(String),
}

impl Rlimits {
    pub fn read(written: &BTreeMap<String, String>) -> Result<Self, RlimitError> {
        let number =
            |text: &str| if text.trim() == "unlimited" { Some(UNLIMITED) } else { text.trim().parse().ok() };
        let mut limits = BTreeMap::new();
        for (name, text) in written {
            if SETTABLE.iter().all(|limit| limit.0 != name) {
                return Err(RlimitError::Name(name.clone()));
            }
            let (soft, hard) = text.split_once(':').unwrap_or((text, text));
            let pair = number(soft).zip(number(hard)).filter(|(soft, hard)| soft <= hard);
            limits.insert(name.clone(), pair.ok_or_else(|| RlimitError::Value(name.clone()))?);
        }
        Ok(Rlimits(limits))
    }

    /// Gives them to this process. If it may not raise a hard limit, it gets as much as that allows.
    pub(crate) fn apply(&self) {
        let settable =
            SETTABLE.map(|(name, resource, usual)| (resource, self.0.get(name).copied().unwrap_or(usual)));
        for (resource, (soft, hard)) in
            settable.into_iter().chain(LIFTED.map(|resource| (resource, (UNLIMITED, UNLIMITED))))
        {
            if setrlimit(resource, soft, hard).is_err()
                && let Ok((_, most)) = getrlimit(resource)
            {
                // Lowering a limit cannot fail.
                let _ = setrlimit(resource, soft.min(most), hard.min(most));
            }
        }
    }
}

/// Raises this process's limit of open files as far as it may, because an agent needs more than the usual 1,024.
pub fn raise_open_files() {
    // The agent then runs with the limit that it has.
    let _ = getrlimit(Resource::RLIMIT_NOFILE)
        .and_then(|(_, most)| setrlimit(Resource::RLIMIT_NOFILE, most, most));
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn limits_are_read_or_refused_by_name() {
        let read = |name: &str, text: &str| {
            Rlimits::read(&[(name.to_owned(), text.to_owned())].into())
                .map(|limits| limits.0[name])
                .map_err(|error| error.to_string())
        };
        assert_eq!(read("nofile", "100"), Ok((100, 100)));
        assert_eq!(read("memlock", "5:unlimited"), Ok((5, UNLIMITED)));
        assert!(read("nofile", "9:8").unwrap_err().contains("task_rlimits.nofile must be"));
        assert!(read("files", "1").unwrap_err().contains("the names are core, memlock"));
    }
}
