//! Runs a command without input to completion, for example a script check.

use std::pin::pin;

use parking_lot::Mutex;
use tokio::io::{AsyncRead, AsyncReadExt};

use super::{DRAIN, ExecChild, ExecProcess};

struct KillOnDrop {
    child: Box<dyn ExecChild>,
    ended: bool,
}

impl Drop for KillOnDrop {
    fn drop(&mut self) {
        if !self.ended {
            self.child.kill();
        }
    }
}

/// Returns the command's exit code and the first `output_bytes` of its output. Dropping the future kills the command.
pub async fn finish(process: ExecProcess, output_bytes: usize) -> (i64, Vec<u8>) {
    let ExecProcess { child, mut inlet, stdout, stderr } = process;
    let mut command = KillOnDrop { child, ended: false };
    inlet.close().await;
    let kept = Mutex::new(Vec::new());
    let outputs = [Some(stdout), stderr].into_iter().flatten();
    let mut reading =
        pin!(futures::future::join_all(outputs.map(|output| read(output, &kept, output_bytes))));
    let early = tokio::select! {
        code = command.child.wait() => Some(code),
        _ = &mut reading => None,
    };
    let code = match early {
        None => command.child.wait().await,
        Some(code) => {
            if output_bytes > 0 {
                // Wait briefly for remaining output. A descendant may keep the pipe open, so there is a timeout.
                let _ = tokio::time::timeout(DRAIN, &mut reading).await;
            }
            code
        }
    };
    command.ended = true;
    let kept = std::mem::take(&mut *kept.lock());
    (code, kept)
}

/// Drains the output so that the command never blocks, keeping the first `most` bytes.
async fn read(mut output: Box<dyn AsyncRead + Send + Unpin>, kept: &Mutex<Vec<u8>>, most: usize) {
    let mut bytes = [0; 4096];
    while let Ok(length @ 1..) = output.read(&mut bytes).await {
        let mut kept = kept.lock();
        let room = most.saturating_sub(kept.len()).min(length);
        kept.extend_from_slice(bytes.get(..room).unwrap_or_default());
    }
}
