//! Sockets and named pipes in an open directory.

use std::fs::FileType;
use std::io;
use std::os::fd::{AsRawFd, OwnedFd};
use std::os::unix::fs::{FileTypeExt, MetadataExt};
use std::os::unix::net::{UnixListener, UnixStream};

use nix::errno::Errno;
use nix::fcntl::{FcntlArg, OFlag, fcntl, open};
use nix::sys::socket::{AddressFamily, SockFlag, SockType, UnixAddr, connect, socket};
use nix::sys::stat::Mode;
use nix::unistd::mkfifoat;

use crate::found::path_of;
use crate::{Dir, Found};

impl Dir {
    /// Listens on a new socket with these permission bits. It replaces any file of that name.
    pub fn listen(&self, name: &str, mode: u32) -> io::Result<UnixListener> {
        self.remove_file(name)?;
        // The descriptor's path also stays within the 108 bytes that the path of a socket may have.
        let listener = UnixListener::bind(path_of(&self.handle).join(name))?;
        self.special(name, FileType::is_socket)?.set_mode(mode)?;
        Ok(listener)
    }

    /// Connects to a socket. Blocks while its queue is full.
    pub fn connect(&self, name: &str) -> io::Result<UnixStream> {
        UnixStream::connect(self.special(name, FileType::is_socket)?.path())
    }

    /// Like [`Dir::connect`], but fails while the queue is full. The stream does not block either.
    pub fn connect_at_once(&self, name: &str) -> io::Result<UnixStream> {
        let (found, flags) =
            (self.special(name, FileType::is_socket)?, SockFlag::SOCK_NONBLOCK | SockFlag::SOCK_CLOEXEC);
        let stream = socket(AddressFamily::Unix, SockType::Stream, flags, None)?;
        connect(stream.as_raw_fd(), &UnixAddr::new(&found.path())?)?;
        Ok(stream.into())
    }

    /// Makes a named pipe for the agent's user, and returns its read end and its write end. It replaces any file of
    /// that name.
    pub fn make_pipe(&self, name: &str) -> io::Result<(OwnedFd, OwnedFd)> {
        self.remove_file(name)?;
        mkfifoat(&self.handle, name, Mode::S_IRUSR | Mode::S_IWUSR)?;
        let pipe = self.special(name, FileType::is_fifo)?;
        // Open the read end first, without blocking, so that opening the write end succeeds.
        let reading =
            open(&pipe.path(), OFlag::O_RDONLY | OFlag::O_NONBLOCK | OFlag::O_CLOEXEC, Mode::empty())?;
        let writing = open(&pipe.path(), OFlag::O_WRONLY | OFlag::O_CLOEXEC, Mode::empty())?;
        fcntl(&reading, FcntlArg::F_SETFL(OFlag::empty()))?;
        Ok((reading, writing))
    }

    /// A task may have put another file in its place meanwhile.
    fn special(&self, name: &str, is_kind: fn(&FileType) -> bool) -> io::Result<Found> {
        let found = self.entry(name)?;
        let expected = is_kind(&found.metadata().file_type()) && found.metadata().nlink() == 1;
        if expected { Ok(found) } else { Err(Errno::EEXIST.into()) }
    }
}
