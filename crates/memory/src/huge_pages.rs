//! Huge pages only for a process that has become large.

use std::ffi::c_void;
use std::fs;
use std::io;
use std::ptr;

use rustix::mm::{Advice, madvise};

/// The allocator's areas are larger than this, and a thread's stack is smaller.
const AREA_MIN: usize = 64 << 20;

/// How many bytes this process has in memory, without its code and other files.
///
/// # Errors
/// `/proc` cannot be read.
pub fn resident() -> io::Result<u64> {
    let sizes = fs::read_to_string("/proc/self/statm")?;
    let pages = |at| sizes.split(' ').nth(at).and_then(|pages| pages.parse::<u64>().ok());
    let (all, of_files) = pages(1).zip(pages(2)).ok_or_else(|| unreadable("statm"))?;
    Ok(all.saturating_sub(of_files) * rustix::param::page_size() as u64)
}

/// Lets the kernel use huge pages for whatever is touched from now on in the allocator's areas. Where an
/// administrator has turned them off, nothing changes.
///
/// # Errors
/// `/proc` cannot be read, or the kernel has no huge pages.
pub fn allow_huge_pages() -> io::Result<()> {
    advise(Advice::LinuxHugepage)
}

/// Some kernels use huge pages unasked, and with pages of 16 KiB each has 32 MiB. Unlike the switch for a whole process,
/// this is not inherited by the programs that it starts.
///
/// # Errors
/// `/proc` cannot be read, or the kernel has no huge pages.
pub fn forbid_huge_pages() -> io::Result<()> {
    advise(Advice::LinuxNoHugepage)
}

/// Takes only the two kinds of advice about huge pages.
fn advise(advice: Advice) -> io::Result<()> {
    for line in fs::read_to_string("/proc/self/maps")?.lines() {
        let area = Area::parse(line).ok_or_else(|| unreadable("maps"))?;
        if area.anonymous && area.length >= AREA_MIN {
            let start: *mut c_void = ptr::with_exposed_provenance_mut(area.start);
            // SAFETY: this advice leaves contents and access as they are, wherever it is given. The kernel refuses a range
            // that is not mapped any more.
            #[expect(unsafe_code, reason = "see above")]
            unsafe {
                madvise(start, area.length, advice)?;
            }
        }
    }
    Ok(())
}

fn unreadable(file: &str) -> io::Error {
    io::Error::new(io::ErrorKind::InvalidData, format!("/proc/self/{file} is not as expected"))
}

/// A line of `/proc/self/maps`.
#[derive(Debug, PartialEq, Eq)]
struct Area {
    start: usize,
    length: usize,
    /// Private, writable, and of no file; neither heap nor stack.
    anonymous: bool,
}

impl Area {
    /// `start-end rights offset device inode [name]`
    fn parse(line: &str) -> Option<Area> {
        let mut words = line.split_ascii_whitespace();
        let (start, end) = words.next()?.split_once('-')?;
        let start = usize::from_str_radix(start, 16).ok()?;
        let length = usize::from_str_radix(end, 16).ok()?.checked_sub(start)?;
        let writable = words.next()? == "rw-p";
        let name = words.nth(3).unwrap_or_default();
        Some(Area { start, length, anonymous: writable && (name.is_empty() || name.starts_with("[anon")) })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const LARGE: usize = 64 << 20;

    #[test]
    fn only_anonymous_areas_count_as_the_allocators() {
        let area = |line| Area::parse(line).map(|area| (area.length, area.anonymous));
        assert_eq!(area("1000-3000 rw-p 00000000 00:00 0 "), Some((0x2000, true)));
        assert_eq!(area("1000-3000 rw-p 00000000 00:00 0      [anon:mimalloc]"), Some((0x2000, true)));
        assert_eq!(area("1000-3000 rw-p 00000000 00:00 0      [stack]"), Some((0x2000, false)));
        assert_eq!(area("1000-3000 ---p 00000000 00:00 0 "), Some((0x2000, false)));
        assert_eq!(area("1000-3000 rw-p 00001000 fe:00 7      /usr/bin/drover"), Some((0x2000, false)));
        assert_eq!(area("1000 rw-p"), None);
    }

    #[test]
    fn a_large_area_is_marked_and_keeps_what_is_in_it() {
        let large = vec![7_u8; LARGE];
        allow_huge_pages().unwrap();
        assert!(resident().unwrap() > LARGE as u64 / 2);
        let areas = fs::read_to_string("/proc/self/smaps").unwrap();
        let marked = areas.lines().any(|line| line.starts_with("VmFlags:") && line.contains(" hg"));
        assert!(marked && large.iter().all(|byte| *byte == 7));
    }
}
