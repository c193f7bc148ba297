//! `operator snapshot restore`: restore the cluster state from a snapshot file.

use super::key::{self, SnapshotKey};
use super::{PATH, has_root_keys, with_key};
use api::snapshot::UNREADABLE_HEADER;
use commands::args::General;
use commands::command::shared::job_file::reason;
use commands::console::{Console, Failure, client};
use commands::definition::{Arity, Command, Completion};
use commands::flags;
use commands::http::Request;

const NEEDS_A_TOKEN: &str = "\nA restore needs a management token of the running cluster. New servers know no token \
    yet: run `drover acl bootstrap`, and restore with the token that it prints.";

flags! {
    #[derive(Debug)]
    struct SnapshotRestore {
        general: General,
        key: SnapshotKey,
        file: String = argument(),
    }
}

pub(super) fn command() -> Command {
    Command::new("restore", "Restore the cluster state from a snapshot file", run)
        .completes(Completion::Files)
        .usage("[options] <file>")
        .example("backup.snap")
        .arity(Arity::one("<filename>"))
}

async fn run(args: &SnapshotRestore, console: Console) -> Result<u8, Failure> {
    let client = client(&args.general)?;
    let file = &args.file;
    let body = std::fs::read(file)
        .map_err(|e| Failure::new(format!("Error opening snapshot file: open {file}: {}", reason(&e))))?;
    let sealed = has_root_keys(file);
    let key = if sealed { key::to_restore(&args.key)? } else { None };
    if let Some(key) = &key {
        console.error(format!("Using the key in {} (-key-file names another, -no-key none)", key.path));
    }
    let client = with_key(client, key.as_ref());
    let request = Request {
        method: "PUT".to_owned(),
        url: client.url(PATH, &[]),
        headers: Vec::new(),
        body: Some(body),
    };
    let failed = |why: String| Failure::new(format!("Failed to get restore snapshot: {why}"));
    let answer = client.raw(request).await.map_err(|e| failed(e.to_string()))?;
    let code = answer.status.split(' ').nth(1).unwrap_or_default();
    if !code.starts_with('2') {
        let said = String::from_utf8_lossy(&answer.body);
        let advice = if code == "403" { NEEDS_A_TOKEN } else { "" };
        return Err(failed(format!("Unexpected response code: {code} ({}){advice}", said.trim())));
    }
    console.line("Snapshot Restored");
    let unreadable = answer.headers.iter().find(|(name, count)| name == UNREADABLE_HEADER && count != "0");
    if let Some((_, count)) = unreadable {
        let advice = match sealed {
            true => "Restore it again with -key-file and the file that `save` named.",
            false => {
                "It holds no root keys: copy the files of a former server's keystore directory to a new one's."
            }
        };
        console.error(format!("{count} of its variables cannot be read. {advice}"));
    }
    Ok(0)
}
