//! A file's POSIX access control list, read from and written to its extended attribute. See `acl(5)`.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::os::unix::fs::MetadataExt;

use rustix::fs::{XattrFlags, getxattr, removexattr, setxattr};
use rustix::io::Errno;
use sorting::Inserted;

use crate::Found;

/// Each attribute holds a version, then entries of a tag, permission bits and an id.
const ACCESS: &str = "system.posix_acl_access";
/// The list that a directory hands to the files that are made in it. It takes the place of their maker's umask.
const DEFAULT: &str = "system.posix_acl_default";
const VERSION: u32 = 2;
const ENTRY_BYTES: usize = 8;
const LIST_BYTES_MAX: usize = 4096;

/// The tags of the entries that name a user or a group.
pub(crate) const USER: u16 = 0x02;
pub(crate) const GROUP: u16 = 0x08;
const OWNER: (u16, u32) = (0x01, u32::MAX);
const OWNING_GROUP: (u16, u32) = (0x04, u32::MAX);
const MASK: (u16, u32) = (0x10, u32::MAX);
const OTHERS: (u16, u32) = (0x20, u32::MAX);

/// Permission bits by tag and id, which is the order that the kernel wants.
pub(crate) struct AccessList(BTreeMap<(u16, u32), u16>);

impl AccessList {
    /// The list of a file, or what its mode says if it has none.
    pub(crate) fn of(file: &Found) -> io::Result<Self> {
        let mut bytes = [0; LIST_BYTES_MAX];
        let length = match getxattr(file.path(), ACCESS, &mut bytes) {
            Err(Errno::NODATA | Errno::NOTSUP) => return Ok(Self::of_mode(file.metadata().mode())),
            read => read?,
        };
        let (entries, _) =
            bytes.get(size_of_val(&VERSION)..length).unwrap_or_default().as_chunks::<ENTRY_BYTES>();
        let entry = |&[t, u, p, q, a, b, c, d]: &[u8; ENTRY_BYTES]| {
            ((u16::from_le_bytes([t, u]), u32::from_le_bytes([a, b, c, d])), u16::from_le_bytes([p, q]))
        };
        let mut list: BTreeMap<_, _> = entries.iter().map(entry).inserted();
        // `store` computes a new mask, which must not give back what the old one took.
        let mask = list.remove(&MASK).unwrap_or(0o7);
        list.iter_mut().filter(|(key, _)| ![OWNER, OTHERS].contains(key)).for_each(|(_, bits)| *bits &= mask);
        Ok(AccessList(list))
    }

    pub(crate) fn of_mode(mode: u32) -> Self {
        let bits = |shift: u32| (mode >> shift & 0o7) as u16;
        AccessList([(OWNER, bits(6)), (OWNING_GROUP, bits(3)), (OTHERS, bits(0))].into_iter().inserted())
    }

    /// The users or the groups that the list names.
    pub(crate) fn named(&self, tag: u16) -> BTreeSet<u32> {
        self.0.keys().filter(|(found, _)| *found == tag).map(|(_, id)| *id).inserted()
    }

    /// The bits of every user that the list does not name.
    pub(crate) fn of_others(&self) -> u16 {
        self.0.get(&OTHERS).copied().unwrap_or(0)
    }

    /// Gives these users or groups the bits.
    pub(crate) fn with(mut self, tag: u16, ids: impl IntoIterator<Item = u32>, bits: u16) -> Self {
        self.0.extend(ids.into_iter().map(|id| ((tag, id), bits)));
        self
    }

    /// Forgets all users or all groups that the list names.
    pub(crate) fn without(mut self, tag: u16) -> Self {
        self.0.retain(|(found, _), _| *found != tag);
        self
    }

    pub(crate) fn store(mut self, file: &Found) -> io::Result<()> {
        let limited = self.0.iter().filter(|(key, _)| ![OWNER, OTHERS].contains(key));
        // The kernel does not look at a list whose mask is empty, and a refused user would then count among the others.
        let mask = limited.fold(self.of_others(), |mask, (_, bits)| mask | bits);
        self.0.insert(MASK, mask);
        self.write(file, ACCESS)
    }

    /// Makes what is created in a directory refuse a group, with the modes that the umask 022 would give. `None` ends that.
    pub(crate) fn refuse_in_new_files(dir: &Found, group: Option<u32>) -> io::Result<()> {
        if group.is_none() {
            return match removexattr(dir.path(), DEFAULT) {
                Err(Errno::NODATA | Errno::NOTSUP) => Ok(()),
                removed => Ok(removed?),
            };
        }
        // The mask limits the owning group, so that a later `chmod` can give it more.
        let mut list = Self::of_mode(0o775).with(GROUP, group, 0o0);
        list.0.insert(MASK, 0o5);
        list.write(dir, DEFAULT)
    }

    fn write(&self, file: &Found, attribute: &str) -> io::Result<()> {
        let mut bytes = VERSION.to_le_bytes().to_vec();
        for ((tag, id), bits) in &self.0 {
            bytes.extend([&tag.to_le_bytes()[..], &bits.to_le_bytes(), &id.to_le_bytes()].concat());
        }
        setxattr(file.path(), attribute, &bytes, XattrFlags::empty()).map_err(|error| match error {
            Errno::NOTSUP => {
                io::Error::other("the file system of alloc_dir needs POSIX access control lists for that")
            }
            other => other.into(),
        })
    }
}
