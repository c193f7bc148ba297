//! The writer as a task of a simulation: the same groups on a disk that takes its time, and no thread.

use std::ops::ControlFlow;
use std::sync::atomic::Ordering;
use std::sync::mpsc::Receiver;
use std::time::Duration;

use disk::simulation::{sync_delay, write_delay};

use super::{Group, IDLE, OVERHEAD, Operation, Writer};
use crate::segment;
use crate::spare::Spare;

/// Interval between retries on a full disk.
const RETRY: Duration = Duration::from_millis(200);

/// Runs until the log is closed or fails.
pub(crate) async fn run(mut writer: Writer, queue: Receiver<Operation>) {
    let mut spare = None;
    loop {
        let mut group = Group::default();
        let queued = tokio::time::timeout(IDLE, writer.shared.queued.notified());
        // The queue shows whether this was a wake-up or the timeout.
        let _ = queued.await;
        sync_delay().await;
        writer.gather(&mut group, &queue);
        write_delay(group.body.len()).await;
        let needed = (group.body.len() + OVERHEAD) as u64;
        if writer.offset + needed > writer.size / 2 && spare.is_none() {
            spare = prepare(&writer, needed);
        }
        while writer.offset + needed > writer.size && spare.is_none() {
            tokio::time::sleep(RETRY).await;
            spare = prepare(&writer, needed);
        }
        writer.simulated_spare = spare.take();
        let done = writer.finish(group);
        spare = writer.simulated_spare.take();
        if let ControlFlow::Break(()) = done {
            return;
        }
    }
}

/// A segment for later, if there is room for one.
fn prepare(writer: &Writer, needed: u64) -> Option<Spare> {
    let size = writer.shared.segment_bytes.max(needed + 1024);
    let path = segment::spare_path(&writer.shared.dir);
    let file = segment::create_zeroed(&writer.shared.disk, &path, size, |_| {});
    let full = file.as_ref().is_err_and(disk::is_full);
    writer.shared.signals.space_low.store(full, Ordering::Release);
    file.ok().map(|file| Spare { path, file, size })
}
