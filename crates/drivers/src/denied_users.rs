//! Denylists for task users: by name across drivers, and by uid or gid per driver.

use std::ffi::CString;
use std::ops::RangeInclusive;

use driver_options::{ConfigError, ConfigReader};
use nix::unistd::{Uid, User, getgrouplist};

/// The client options `user.denylist` and `user.checked_drivers`.
#[derive(Debug, Clone)]
pub struct UserRules {
    /// Denied user names. `root` also covers every other user with root privileges.
    pub denied: Vec<String>,
    /// Drivers whose tasks are checked.
    pub checked_drivers: Vec<String>,
}

impl Default for UserRules {
    fn default() -> Self {
        let texts = |names: &[&str]| names.iter().map(|name| (*name).to_owned()).collect();
        UserRules {
            denied: texts(&["root", "Administrator"]),
            checked_drivers: texts(&["exec", "java", "qemu"]),
        }
    }
}

impl UserRules {
    /// Rejects a denied user with a user-facing error.
    pub fn admit(&self, driver: &str, user: &str) -> Result<(), String> {
        let denies = |name: &str| self.denied.iter().any(|denied| denied == name);
        let is_root = || User::from_name(user).ok().flatten().is_some_and(|user| user.uid.is_root());
        let checked = !user.is_empty() && self.checked_drivers.iter().any(|checked| checked == driver);
        match checked && (denies(user) || (denies("root") && is_root())) {
            true => Err(format!("running as user {user:?} is disallowed")),
            false => Ok(()),
        }
    }
}

/// A driver's options `denied_host_uids` and `denied_host_gids`.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct DeniedIds {
    users: Vec<RangeInclusive<u32>>,
    groups: Vec<RangeInclusive<u32>>,
}

impl DeniedIds {
    /// Names of the options.
    pub const OPTIONS: [&str; 2] = ["denied_host_uids", "denied_host_gids"];

    pub fn read(reader: &ConfigReader) -> Result<Self, ConfigError> {
        let [users, groups] = Self::OPTIONS;
        Ok(DeniedIds { users: ranges(reader, users)?, groups: ranges(reader, groups)? })
    }

    /// Rejects a user whose uid or any gid is denied. `usual` is the driver's default user; `None` means the agent's
    /// user.
    pub fn admit(&self, user: &str, usual: Option<&str>) -> Result<(), String> {
        if *self == Self::default() {
            return Ok(());
        }
        let found = match (user, usual) {
            ("", None) => User::from_uid(Uid::effective()),
            ("", Some(usual)) => User::from_name(usual),
            _ => User::from_name(user),
        };
        let user = found.ok().flatten().ok_or_else(|| format!("failed to identify user {user:?}"))?;

        if self.users.iter().any(|range| range.contains(&user.uid.as_raw())) {
            return Err(format!("running as uid {} is disallowed", user.uid));
        }
        let name = CString::new(user.name.as_str()).map_err(|error| error.to_string())?;
        let groups = getgrouplist(&name, user.gid).map_err(|error| error.to_string())?;
        groups.iter().try_for_each(|group| self.admit_group(group.as_raw()))
    }

    /// Rejects a denied gid.
    pub fn admit_group(&self, gid: u32) -> Result<(), String> {
        match self.groups.iter().any(|range| range.contains(&gid)) {
            true => Err(format!("running as gid {gid} is disallowed")),
            false => Ok(()),
        }
    }
}

/// Numbers and ranges such as `0,1000-65535`.
fn ranges(reader: &ConfigReader, option: &str) -> Result<Vec<RangeInclusive<u32>>, ConfigError> {
    let text = reader.text(option)?;
    let range = |part: &str| {
        let (first, last) = part.split_once('-').unwrap_or((part, part));
        let (first, last) = (first.trim().parse().ok()?, last.trim().parse().ok()?);
        (first <= last).then_some(first..=last)
    };
    let parts = text.split(',').map(str::trim).filter(|part| !part.is_empty());
    parts
        .map(|part| {
            range(part).ok_or_else(|| {
                reader.invalid(option, format!("{part:?} is not a number or a range such as 1000-2000"))
            })
        })
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn names_are_denied_to_checked_drivers() {
        let usual = UserRules::default();
        assert!(usual.admit("exec", "root").is_err() && usual.admit("raw_exec", "root").is_ok());
        assert!(usual.admit("exec", "nobody").is_ok() && usual.admit("exec", "").is_ok());
        let own = UserRules { denied: vec!["nobody".into()], checked_drivers: vec!["raw_exec".into()] };
        assert!(own.admit("exec", "nobody").is_ok() && own.admit("raw_exec", "root").is_ok());
        assert_eq!(own.admit("raw_exec", "nobody").unwrap_err(), "running as user \"nobody\" is disallowed");
    }

    #[test]
    fn denied_ids_are_rejected() {
        let read = |config: serde_json::Value| {
            let config = serde_json::from_value(config).unwrap();
            DeniedIds::read(&ConfigReader::open("x", &config, &DeniedIds::OPTIONS, &[]).unwrap())
        };
        let user = User::from_name("nobody").unwrap().unwrap();
        let denied = read(json!({"denied_host_uids": format!("5, {}-4000000", user.uid)})).unwrap();
        let expected = format!("running as uid {} is disallowed", user.uid);
        assert_eq!(denied.admit("", Some("nobody")).unwrap_err(), expected);
        assert_eq!(denied.admit("root", None), Ok(()));
        let denied = read(json!({"denied_host_gids": 0})).unwrap();
        assert_eq!(denied.admit("root", None).unwrap_err(), "running as gid 0 is disallowed");
        assert!(read(json!({"denied_host_uids": "9-1"})).unwrap_err().to_string().contains("\"9-1\""));
    }
}
