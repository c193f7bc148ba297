//! The services' short names in a task's `/etc/hosts`. See `docs/internals/discovery.md`.
//!
//! The file is mounted, so it cannot be replaced, and the task may be reading it. So no line ever moves, and a line
//! begins or ends to count by a change of its first byte.

use std::collections::BTreeSet;
use std::io::{self, Read};
use std::net::IpAddr;
use std::os::unix::fs::FileExt;

use sorting::Inserted;
use workdir::Dir;

use crate::{Dns, TaskConfig};

pub(crate) const NAME: &str = "hosts";
pub(crate) const TARGET: &str = "/etc/hosts";
/// Ends the lines that the agent keeps current. It leaves all others alone.
const MARK: &str = " #drover";
/// The length and alignment of an added line. It divides the C libraries' buffers, so no read ends within one.
const LINE_BYTES: usize = 128;
/// A container may write to its file.
const FILE_BYTES_MAX: usize = 2 << 20;

/// A DNS label in lower case, with one of its addresses.
pub type ShortName = (String, IpAddr);

/// The `/etc/hosts` of a running task.
pub struct HostsFile {
    pub(crate) dir: Dir,
}

impl HostsFile {
    /// Adds the lines that are missing, except for names that the file has from elsewhere.
    pub fn add(&self, names: &[ShortName]) -> io::Result<()> {
        let (bytes, file) = (self.read()?, self.dir.edit(NAME)?);
        let present: BTreeSet<_> = lines(&bytes).filter_map(|(_, line)| short_name(line)).inserted();
        let taken = other_names(&bytes);
        let is_free = |(at, line): &(usize, &str)| {
            at.is_multiple_of(LINE_BYTES)
                && line.len() == LINE_BYTES - 1
                && line.starts_with('#')
                && line.ends_with(MARK)
        };
        let mut free = lines(&bytes).filter(is_free);
        let (mut end, mut is_aligned) =
            (bytes.len(), bytes.len().is_multiple_of(LINE_BYTES) && bytes.ends_with(b"\n"));
        for (name, address) in names.iter().filter(|one| !present.contains(*one) && !taken.contains(&one.0)) {
            let at = if let Some((at, _)) = free.next() {
                at
            } else {
                if !std::mem::replace(&mut is_aligned, true) {
                    let gap = LINE_BYTES - end % LINE_BYTES;
                    file.write_all_at(format!("{:>gap$}", "\n").as_bytes(), end as u64)?;
                    end += gap;
                }
                end += LINE_BYTES;
                end - LINE_BYTES
            };
            let (entry, width) = (format!("{address} {name}"), LINE_BYTES - MARK.len() - 1);
            let line = format!("{entry:width$}{MARK}\n");
            let (first, rest) = line.split_at(1);
            file.write_all_at(format!("#{rest}").as_bytes(), at as u64)?;
            file.write_all_at(first.as_bytes(), at as u64)?;
        }
        Ok(())
    }

    /// Turns the lines of all other short names into comments. That needs no room on the disk.
    pub fn retain(&self, names: &[ShortName]) -> io::Result<()> {
        let (bytes, file) = (self.read()?, self.dir.edit(NAME)?);
        let taken = other_names(&bytes);
        let wanted: BTreeSet<_> = names.iter().filter(|(name, _)| !taken.contains(name)).inserted();
        for (at, line) in lines(&bytes) {
            if short_name(line).is_some_and(|one| !wanted.contains(&one)) {
                file.write_all_at(b"#", at as u64)?;
            }
        }
        Ok(())
    }

    fn read(&self) -> io::Result<Vec<u8>> {
        let mut bytes = Vec::new();
        self.dir.open_file(NAME)?.take(FILE_BYTES_MAX as u64).read_to_end(&mut bytes)?;
        if bytes.len() == FILE_BYTES_MAX { Err(io::ErrorKind::FileTooLarge.into()) } else { Ok(bytes) }
    }
}

/// False if the job decides itself what names mean: `/etc/hosts` would come before its resolvers.
pub(crate) fn is_wanted(task: &TaskConfig, dns: &Dns) -> bool {
    dns.servers.is_empty()
        && dns.searches.is_empty()
        && task.mounts.iter().all(|mount| mount.target != TARGET)
}

/// The marked entries with which a task starts, beside these other lines.
pub(crate) fn first_entries(task: &TaskConfig, others: &str) -> Vec<(String, IpAddr)> {
    let taken = other_names(others.as_bytes());
    let free = task.short_names.iter().flatten().filter(|(name, _)| !taken.contains(name));
    free.map(|(name, address)| (format!("{name}{MARK}"), *address)).collect()
}

/// Each line with its offset.
fn lines(bytes: &[u8]) -> impl Iterator<Item = (usize, &str)> {
    bytes.split(|byte| *byte == b'\n').scan(0, |next, line| {
        let at = *next;
        *next += line.len() + 1;
        Some((at, std::str::from_utf8(line).unwrap_or_default()))
    })
}

fn short_name(line: &str) -> Option<ShortName> {
    let mut words = line.strip_suffix(MARK)?.split_whitespace();
    let address = words.next()?.parse().ok()?;
    Some((words.next()?.to_owned(), address))
}

fn other_names(bytes: &[u8]) -> BTreeSet<String> {
    let others = lines(bytes).filter(|(_, line)| !line.ends_with(MARK));
    let entries = others.filter_map(|(_, line)| line.split('#').next());
    entries.flat_map(|entry| entry.split_whitespace().skip(1)).map(str::to_ascii_lowercase).inserted()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lines_stay_in_place_and_the_file_does_not_grow_with_changes() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join(NAME);
        std::fs::write(&path, "192.0.2.1\tweb #drover\n192.0.2.2\tdb #drover\n192.0.2.3 Own").unwrap();
        let file = HostsFile { dir: Dir::open_trusted(dir.path()).unwrap() };
        let name = |name: &str, last: u8| (name.to_owned(), IpAddr::from([192, 0, 2, last]));
        for last in 10..30 {
            let names = [name("web", 1), name("db", last), name("own", 4)];
            file.add(&names).unwrap();
            file.retain(&names).unwrap();
            let bytes = std::fs::read(&path).unwrap();
            assert!(bytes.starts_with(b"192.0.2.1\tweb #drover\n#92.0.2.2\tdb #drover\n192.0.2.3 Own "));
            assert_eq!(
                lines(&bytes).filter_map(|(_, line)| short_name(line)).collect::<Vec<_>>(),
                names[..2]
            );
            assert!(bytes.len() <= 3 * LINE_BYTES);
        }
        std::fs::write(&path, vec![b' '; FILE_BYTES_MAX]).unwrap();
        assert_eq!(file.add(&[]).unwrap_err().kind(), io::ErrorKind::FileTooLarge);
    }
}
