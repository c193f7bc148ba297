//! Replaces the path in `security_opt = ["seccomp=PATH"]` by the profile, because the engine's API takes only the text.
//!
//! The agent reads with its own rights, so it follows no link on the machine, passes on nothing but a profile, and gives
//! one error for a file that is missing and for one that holds something else.

use std::io::Read;
use std::path::{Component, Path, PathBuf};

use serde_json::Value;
use workdir::{Dir, TaskDirs};

use super::create_request::{ContainerError, refused};

const PROFILE_BYTES_MAX: u64 = 1 << 20;
/// Reading a file of the kernel can block, or have effects.
const OF_KERNEL: [&str; 3] = ["/proc", "/sys", "/dev"];

/// The engine uses only the last profile, so no other is read.
pub(super) fn resolve_all(options: Vec<String>, dirs: &TaskDirs) -> Result<Vec<String>, ContainerError> {
    let is_profile = |option: &String| option.starts_with("seccomp=") || option.starts_with("seccomp:");
    let (mut profiles, mut all): (Vec<_>, Vec<_>) = options.into_iter().partition(is_profile);
    all.extend(profiles.pop().map(|option| resolve(option, dirs)).transpose()?);
    Ok(all)
}

/// Returns any other option as it is.
fn resolve(option: String, dirs: &TaskDirs) -> Result<String, ContainerError> {
    let Some(path) = option.strip_prefix("seccomp").and_then(|rest| rest.strip_prefix(['=', ':'])) else {
        return Ok(option);
    };
    if matches!(path, "unconfined" | "builtin") || path.trim_start().starts_with('{') {
        return Ok(option);
    }
    match read(Path::new(path), dirs).and_then(|bytes| profile(&bytes)) {
        Some(profile) => Ok(format!("seccomp={profile}")),
        None => refused(format!(
            "security_opt: {path:?} is not a seccomp profile in a regular file, on a path without symbolic links"
        )),
    }
}

#[expect(clippy::disallowed_methods, reason = "no link below the machine's root directory is followed")]
fn read(path: &Path, dirs: &TaskDirs) -> Option<Vec<u8>> {
    let allocations = dirs.alloc.path().parent()?;
    let file = if let Some(inner) = in_allocation(path, dirs) {
        dirs.alloc.open().ok()?.open_file(inner).ok()?
    } else if path.starts_with(allocations)
        || OF_KERNEL.iter().any(|dir| path.starts_with(dir))
        || path.components().any(|part| part == Component::ParentDir)
    {
        return None;
    } else {
        Dir::open_trusted(Path::new("/")).ok()?.open_file(path.strip_prefix("/").ok()?).ok()?
    };
    let (length, mut bytes) = (file.metadata().ok()?.len().min(PROFILE_BYTES_MAX), Vec::new());
    file.take(length).read_to_end(&mut bytes).ok()?;
    Some(bytes)
}

/// The path below the allocation's directory, for one that is relative to the task's or is as the container sees it.
fn in_allocation(path: &Path, dirs: &TaskDirs) -> Option<PathBuf> {
    let relative = path.strip_prefix("/").unwrap_or(path);
    let whole = if path.is_relative() || ["/local", "/secrets"].iter().any(|dir| path.starts_with(dir)) {
        dirs.task.join(relative)
    } else if path.starts_with("/alloc") {
        dirs.alloc.path().join(relative)
    } else {
        path.to_owned()
    };
    whole.strip_prefix(dirs.alloc.path()).ok().map(Path::to_owned)
}

fn profile(bytes: &[u8]) -> Option<Value> {
    let text = gotext::text_file::TextFile::decode(bytes).into_text().ok()?;
    let profile: Value = serde_json::from_str(&text).ok()?;
    profile.get("defaultAction")?.as_str()?.starts_with("SCMP_ACT_").then_some(profile)
}

#[cfg(test)]
mod tests {
    use std::fs;
    use std::os::unix::fs::symlink;

    use super::*;

    const PROFILE: &str = r#"{"defaultAction":"SCMP_ACT_ALLOW"}"#;

    #[test]
    fn only_profiles_are_read_and_not_through_links() {
        let dir = tempfile::tempdir().unwrap();
        let root = dir.path().canonicalize().unwrap();
        let dirs = workdir::AllocDir::at(root.join("allocs/own")).task("t");
        for dir in ["allocs/own/t/local", "allocs/other", "etc"] {
            fs::create_dir_all(root.join(dir)).unwrap();
            fs::write(root.join(dir).join("p.json"), PROFILE).unwrap();
        }
        fs::write(root.join("etc/other.json"), r#"{"password": "hidden"}"#).unwrap();
        symlink(root.join("etc"), root.join("linked")).unwrap();
        symlink(root.join("etc/p.json"), dirs.local.join("out.json")).unwrap();
        let of =
            |path: &str| resolve(format!("seccomp={}", path.replace('~', root.to_str().unwrap())), &dirs);
        for path in ["~/etc/p.json", "local/p.json", "/local/p.json", "~/allocs/own/t/local/p.json", PROFILE]
        {
            assert_eq!(of(path).unwrap(), format!("seccomp={PROFILE}"), "{path}");
        }
        assert_eq!(of("unconfined").unwrap(), "seccomp=unconfined");
        let several = ["seccomp=absent", "no-new-privileges", "seccomp=unconfined"].map(str::to_owned);
        assert_eq!(resolve_all(several.to_vec(), &dirs).unwrap(), several[1..]);
        let others = ["~/etc/other.json", "~/etc/absent", "~/etc", "~/linked/p.json", "local/out.json"];
        let neighbours = ["~/allocs/other/p.json", "~/etc/../allocs/other/p.json", "../../other/p.json"];
        for path in others.into_iter().chain(neighbours) {
            let error = of(path).unwrap_err().to_string();
            assert!(error.ends_with("without symbolic links") && !error.contains("hidden"), "{error}");
        }
    }

    #[test]
    fn a_profile_may_have_a_byte_order_mark() {
        assert_eq!(profile(format!("\u{feff}{PROFILE}").as_bytes()).unwrap().to_string(), PROFILE);
    }
}
