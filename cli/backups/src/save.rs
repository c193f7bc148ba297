//! `operator snapshot save`: save a snapshot of the cluster state to a file.

use super::key::{self, SnapshotKey};
use super::{PATH, describe, has_root_keys, with_key};
use api::snapshot::UNREADABLE_HEADER;
use commands::args::General;
use commands::command::shared::job_file::reason;
use commands::command::shared::now_ns;
use commands::console::{Console, Failure, client};
use commands::definition::{Arity, Command, Completion};
use commands::flags;
use futures::StreamExt;
use std::io::Write;

flags! {
    #[derive(Debug)]
    struct SnapshotSave {
        general: General,
        /// Allow any server to respond, not only the leader
        stale: bool,
        key: SnapshotKey,
        /// Defaults to a name with a timestamp.
        file: Option<String> = argument(),
    }
}

pub(super) fn command() -> Command {
    Command::new("save", "Save a snapshot of the cluster state to a file", run)
        .completes(Completion::Files)
        .usage("[options] [<file>]")
        .example("backup.snap")
        .arity(Arity::at_most(1, "This command takes up to one argument: <filename>"))
}

async fn run(args: &SnapshotSave, console: Console) -> Result<u8, Failure> {
    let client = client(&args.general)?;
    let name = match args.file.as_deref().filter(|file| !file.is_empty()) {
        Some(file) => file.to_owned(),
        None => {
            let seconds = now_ns() / 1_000_000_000;
            format!("nomad-state-{}-{seconds}.snap", day(seconds))
        }
    };
    let query: &[(&str, &str)] = if args.stale { &[("stale", "true")] } else { &[] };
    let key = key::to_save(&args.key, console)?;
    let client = with_key(client, key.as_ref());
    let download = client.download(PATH, query).await;
    let (headers, stream) = download.map_err(|e| Failure::because("Failed to get snapshot file", &e))?;
    let mut stream = std::pin::pin!(stream);
    let failed = |e: std::io::Error| Failure::new(format!("Failed to write {name:?}: {}", reason(&e)));
    let mut file = commands::user_file::create_private(&name).map_err(failed)?;
    while let Some(piece) = stream.next().await {
        let written = piece
            .map_err(|e| Failure::because("Failed to get snapshot file", &e))
            .and_then(|piece| file.write_all(&piece).map_err(failed));
        if let Err(failure) = written {
            // Remove the partial file, so that it is not mistaken for a snapshot.
            let _gone = std::fs::remove_file(&name);
            return Err(failure);
        }
    }
    file.sync_all().map_err(failed)?;
    // Verify now, or a silently truncated download would only show up during a restore.
    if let Err(failure) = describe(&name) {
        let _gone = std::fs::remove_file(&name);
        return Err(failure);
    }
    console.line(format!("State file written to {name}"));
    let unreadable = headers.get(UNREADABLE_HEADER).and_then(|count| count.to_str().ok());
    if let Some(count) = unreadable.filter(|_| key.is_some() || has_root_keys(&name)) {
        console.error(format!(
            "Warning: it lacks the root keys for {count} of its variables, because the server does not have them. \
             Keep your older backups, and run `drover operator attention`."
        ));
        return Ok(0);
    }
    console.error(match key.filter(|_| has_root_keys(&name)) {
        Some(key) => format!(
            "Its root keys are sealed with the key in {}, and with the server's snapshot_key_file if it has one. \
             Keep a copy of the key away from the servers.",
            key.path
        ),
        None if has_root_keys(&name) => {
            "Its root keys are sealed with the server's snapshot_key_file.".to_owned()
        }
        None => "It holds no root keys: new servers could not read its variables. Give -key-file, or set \
                 server.snapshot_key_file.".to_owned(),
    });
    Ok(0)
}

fn day(seconds: i64) -> String {
    jiff::Timestamp::from_second(seconds).map(|time| time.strftime("%Y%m%d").to_string()).unwrap_or_default()
}

#[cfg(test)]
mod tests {
    #[test]
    fn default_file_names_use_a_compact_date() {
        assert_eq!(super::day(1_795_224_071), "20261121");
    }
}
