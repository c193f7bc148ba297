//! The baseline for write latency: a minimal replicated write on the same disk and loopback. A leader forwards the
//! write to two followers, all three sync it, and the leader responds after its own sync and one follower's.

use std::fs::File;
use std::io::{self, Read, Write};
use std::net::{Ipv4Addr, Shutdown, TcpListener, TcpStream};
use std::os::unix::fs::FileExt;
use std::path::Path;
use std::sync::mpsc::{Sender, channel};
use std::thread;
use std::time::{Duration, Instant};

use crate::statistics::Times;

const ROUNDS: usize = 1_000;
pub(crate) const ENTRY: usize = 1024;
const BLOCK: usize = 4096;

/// The p50 latency of such a write.
pub(crate) fn run(dir: &Path) -> anyhow::Result<Duration> {
    let (mut client, served) = connection()?;
    let (first, mut one) = connection()?;
    let (second, mut other) = connection()?;
    let mut logs = [Log::create(dir, ROUNDS)?, Log::create(dir, ROUNDS)?, Log::create(dir, ROUNDS)?];
    let [own, logs @ ..] = &mut logs;
    let [log, another] = logs;
    thread::scope(|threads| {
        let all = [
            threads.spawn(move || follow(&mut one, log)),
            threads.spawn(move || follow(&mut other, another)),
            threads.spawn(move || lead(served, [first, second], own)),
        ];
        let mut times = Vec::with_capacity(ROUNDS);
        for _ in 0..ROUNDS {
            let start = Instant::now();
            client.write_all(&[7; ENTRY])?;
            client.read_exact(&mut [0])?;
            times.push(start.elapsed());
        }
        drop(client);
        for thread in all {
            thread.join().map_err(|_panic| anyhow::anyhow!("a baseline thread panicked"))??;
        }
        Ok(Times::new(times).quantile(0.5))
    })
}

fn connection() -> io::Result<(TcpStream, TcpStream)> {
    let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0))?;
    let near = TcpStream::connect(listener.local_addr()?)?;
    let (far, _) = listener.accept()?;
    near.set_nodelay(true)?;
    far.set_nodelay(true)?;
    Ok((near, far))
}

/// A log file with preallocated, previously written blocks.
pub(crate) struct Log {
    file: File,
    offset: u64,
}

impl Log {
    /// Preallocates space for `entries` entries.
    pub(crate) fn create(dir: &Path, entries: usize) -> io::Result<Log> {
        let file = tempfile::tempfile_in(dir)?;
        file.write_all_at(&vec![0; BLOCK * entries], 0)?;
        file.sync_all()?;
        Ok(Log { file, offset: 0 })
    }

    /// Appends an entry and syncs it.
    pub(crate) fn append(&mut self, entry: &[u8]) -> io::Result<()> {
        self.file.write_all_at(entry, self.offset)?;
        self.offset += BLOCK as u64;
        self.file.sync_data()
    }
}

fn follow(leader: &mut TcpStream, log: &mut Log) -> io::Result<()> {
    let mut entry = [0; ENTRY];
    while leader.read_exact(&mut entry).is_ok() {
        log.append(&entry)?;
        leader.write_all(&[1])?;
    }
    Ok(())
}

fn lead(mut client: TcpStream, mut followers: [TcpStream; 2], log: &mut Log) -> io::Result<()> {
    let (sender, answers) = channel();
    for follower in &followers {
        let (follower, sender) = (follower.try_clone()?, sender.clone());
        thread::spawn(move || count(follower, &sender));
    }
    let mut entry = [0; ENTRY];
    let mut round = 0;
    while client.read_exact(&mut entry).is_ok() {
        round += 1;
        for follower in &mut followers {
            follower.write_all(&entry)?;
        }
        log.append(&entry)?;
        // The slower follower's acknowledgement of the previous entry may arrive first.
        while answers.recv().map_err(io::Error::other)? < round {}
        client.write_all(&[1])?;
    }
    followers.iter().try_for_each(|follower| follower.shutdown(Shutdown::Both))
}

/// Reports how many entries a follower has acknowledged.
fn count(mut follower: TcpStream, has: &Sender<usize>) {
    let mut entries = 0;
    while follower.read_exact(&mut [0]).is_ok() {
        entries += 1;
        if has.send(entries).is_err() {
            return;
        }
    }
}
