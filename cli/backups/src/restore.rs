//! `operator snapshot restore`: restore the cluster state from a snapshot file.

use super::key::{self, SnapshotKey};
use super::{PATH, has_root_keys, opens, status, with_key};
use api::snapshot::{RestoreReport, UNREADABLE_HEADER};
use commands::args::General;
use commands::command::shared::job_file::reason;
use commands::console::{Console, Failure, client};
use commands::definition::{Arity, Command, Completion};
use commands::flags;
use commands::http::Request;
use commands::output;

/// The exit status when the state is restored, and some of its variables cannot be read.
const RESTORED_IN_PART: u8 = 2;

const NEEDS_A_TOKEN: &str = "\nA restore needs a management token of the running cluster. New servers know no token \
    yet: run `drover acl bootstrap`, and restore with the token that it prints.";

const CANNOT_KNOW: &str = "These servers do not know what has happened since the backup, so they cannot list the jobs \
    that were registered or changed since. A restore stops each job that the backup lacks, unless it has data. \
    Dispatches that were queued since are lost.";

flags! {
    #[derive(Debug)]
    struct SnapshotRestore {
        general: General,
        key: SnapshotKey,
        /// List the jobs, tokens, variables and volumes that would come back, change or go, and restore nothing
        dry_run: bool,
        /// Bring back the backup's tokens, policies and intentions, also those that were revoked since
        restore_access: bool,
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
        if !opens(key, file) {
            console.error(
                "That key does not open this backup, so new servers would not get its root keys from it.",
            );
        }
    }
    let client = with_key(client, key.as_ref());
    let access = args.restore_access.then_some(("restore_access", "true"));
    let request = Request {
        method: "PUT".to_owned(),
        url: match args.dry_run {
            true => client.url(&format!("{PATH}/dry-run"), access.as_slice()),
            false => client.url(PATH, &Vec::from_iter([("report", "true")].into_iter().chain(access))),
        },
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
    let report = serde_json::from_slice(&answer.body)
        .ok()
        .and_then(|value| api::json::from_value::<RestoreReport>(&value).ok());
    if args.dry_run {
        let report = report.ok_or_else(|| failed("the answer is no report".to_owned()))?;
        console.line(changes(&report));
        if report.incomplete {
            console.line(CANNOT_KNOW);
        }
        console.line(of_access(&report));
        if report.unreadable_variables > 0 {
            console.line(format!("{} of its variables could not be read.", report.unreadable_variables));
        }
        console.line("This was a dry run. Nothing was restored.");
        return Ok(0);
    }
    // Scripts compare the standard output.
    if let Some(report) = report {
        console.error(changes(&report));
        console.error(of_access(&report));
        if !report.undo_file.is_empty() {
            let RestoreReport { undo_file, undo_server, .. } = &report;
            console.error(output::visible(&format!(
                "To undo this, restore the file {undo_file} of the server {undo_server}."
            )));
        }
        console.error(status::after_restore(&client).await);
    }
    console.line("Snapshot Restored");
    let unreadable = answer.headers.iter().find(|(name, count)| name == UNREADABLE_HEADER && count != "0");
    let Some((_, count)) = unreadable else { return Ok(0) };
    console.error(format!("{count} of its variables cannot be read. {}", advice_on_keys(sealed)));
    Ok(RESTORED_IN_PART)
}

fn of_access(report: &RestoreReport) -> &'static str {
    match report.keeps_access {
        true => {
            "The present tokens, policies and intentions stay. -restore-access brings back those of the backup."
        }
        false => {
            "The backup's tokens, policies and intentions count. Take away again each access that was revoked since."
        }
    }
}

fn advice_on_keys(has_root_keys: bool) -> &'static str {
    match has_root_keys {
        true => "Restore it again with -key-file and the file that `save` named.",
        false => {
            "It holds no root keys: copy the files of a former server's keystore directory to a new one's."
        }
    }
}

fn changes(report: &RestoreReport) -> String {
    if report.changes.is_empty() {
        return "No job, token, variable or volume differs in the backup.".to_owned();
    }
    let mut rows = vec![["Kind", "Namespace", "ID", "Effect", "Note"].map(str::to_owned)];
    for own in report.changes.iter().cloned() {
        let effect = if own.revoked { "was deleted, and works again".to_owned() } else { own.effect };
        rows.push([own.kind, own.namespace, own.id, effect, own.note]);
    }
    output::list(&rows) + "\n"
}
