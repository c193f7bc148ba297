//! Writes what a template has rendered: its destination, and the files of `writeToFile`. All stay in the allocation.

use std::io;
use std::path::Path;

use ::template::ExtraFile;
use model::job::Template;
use nix::unistd::{Group, User};
use workdir::{Dir, Owner};

use super::render::Fault;
use super::site::Site;
use crate::task::changing_file::ChangingFile;

const MODE_DEFAULT: u32 = 0o644;
const LINK_LEADS_OUT: &str = "a symbolic link on the path is absolute or leads out of the allocation's directory; \
                              only relative links within it are followed";

pub(super) struct Writer<'a> {
    pub(super) site: &'a Site,
    pub(super) tree: &'a Dir,
    /// The process of a running task that sees files through overlays.
    pub(super) overlay_pid: Option<i32>,
    /// The template's name in messages.
    pub(super) template: &'a str,
}

impl Writer<'_> {
    /// Returns true if the file's content has changed.
    pub(super) fn destination(&self, template: &Template, place: &Path, bytes: &[u8]) -> Result<bool, Fault> {
        // A negative number leaves the owner as it is.
        let id = |given: Option<i64>| given.and_then(|id| u32::try_from(id).ok());
        let mode = mode(template.perms.as_deref().unwrap_or_default())?;
        self.write(place, bytes, Owner { mode, uid: id(template.uid), gid: id(template.gid) })
    }

    pub(super) fn extra(&self, file: &ExtraFile) -> Result<(), Fault> {
        let place = match Path::new(&file.path).is_absolute() {
            true => self.site.locate_full(&file.path),
            false => self.site.locate(&file.path),
        };
        let place = place.map_err(|why| failed(&format!("writeToFile: {why}")))?;
        let owner = Owner {
            mode: mode(&file.mode)?,
            uid: id(&file.user, |name| Some(User::from_name(name).ok()??.uid.as_raw()))?,
            gid: id(&file.group, |name| Some(Group::from_name(name).ok()??.gid.as_raw()))?,
        };
        let mut bytes = match file.append.then(|| self.tree.read(&place)) {
            Some(Ok(before)) => before,
            Some(Err(error)) if error.kind() != io::ErrorKind::NotFound => {
                return Err(self.unwritten(&place, &error));
            }
            _ => Vec::new(),
        };
        bytes.extend(&file.content);
        self.write(&place, &bytes, owner).map(drop)
    }

    fn write(&self, place: &Path, bytes: &[u8], owner: Owner) -> Result<bool, Fault> {
        let (group, dirs) = (self.site.allocation.group(), &self.site.dirs);
        let file = ChangingFile { group, dirs, overlay_pid: self.overlay_pid, place };
        file.write(self.tree, bytes, owner).map_err(|error| self.unwritten(place, &error))
    }

    fn unwritten(&self, place: &Path, error: &io::Error) -> Fault {
        let (name, seen) = (self.template, self.site.root.path().join(place).display().to_string());
        Fault::Unwritten(format!("Template failed: error rendering {name:?} => {seen:?}: {}", explain(error)))
    }
}

/// Says why a file of the allocation cannot be used. The system's text for `EXDEV` speaks of devices.
pub(super) fn explain(error: &io::Error) -> String {
    match error.kind() {
        io::ErrorKind::CrossesDevices => LINK_LEADS_OUT.to_owned(),
        _ => error.to_string(),
    }
}

fn failed(why: &str) -> Fault {
    Fault::Permanent(format!("Template failed: {why}"))
}

fn mode(written: &str) -> Result<u32, Fault> {
    let mode = match written {
        "" => MODE_DEFAULT,
        text => u32::from_str_radix(text, 8)
            .ok()
            .filter(|mode| *mode <= 0o7777)
            .ok_or_else(|| failed(&format!("{text:?} is not a valid file mode")))?,
    };
    if mode & workdir::SET_ID_BITS != 0 {
        let why = "has a setuid or setgid bit, with which the task could get its owner's privileges";
        return Err(failed(&format!("the mode {written:?} {why}")));
    }
    Ok(mode)
}

/// A user or a group, by its number or its name.
fn id(written: &str, look_up: impl Fn(&str) -> Option<u32>) -> Result<Option<u32>, Fault> {
    let found = || written.parse().ok().or_else(|| look_up(written));
    let unknown = || failed(&format!("writeToFile: there is no user or group {written:?}"));
    (!written.is_empty()).then(|| found().ok_or_else(unknown)).transpose()
}
