//! `operator snapshot inspect`: display the metadata and table sizes of a snapshot file.

use super::key::{self, SnapshotKey};
use super::{describe, has_root_keys, opens};
use commands::args::Format;
use commands::command::shared::{print_raw, raw};
use commands::console::{Console, Failure};
use commands::definition::{Arity, Command, Completion};
use commands::flags;
use commands::output;
use serde_json::{Value, json};
use snapshot_file::SnapshotInfo;
use sorting::SliceOrder;

flags! {
    #[derive(Debug)]
    struct SnapshotInspect {
        format: Format,
        key: SnapshotKey,
        file: String = argument(),
    }
}

pub(super) fn command() -> Command {
    Command::new("inspect", "Display the metadata and table sizes of a snapshot file", run)
        .completes(Completion::Files)
        .usage("[options] <file>")
        .example("backup.snap")
        .arity(Arity::one("<filename>"))
}

async fn run(args: &SnapshotInspect, console: Console) -> Result<u8, Failure> {
    let raw = raw(&args.format)?;
    let info = describe(&args.file)?;
    let key = try_key(args)?;
    if let Some(raw) = &raw {
        print_raw(console, raw, &document(&info, &key))?;
    } else {
        console.line(text(&info, &key));
    }
    // Only a key that is named counts: the default one may belong to another cluster.
    if args.key.key_file.is_some() && !args.key.no_key && !key.opens {
        return Err(Failure::new(format!("Error checking the key: {}", key.sentence)));
    }
    Ok(0)
}

/// Whether the operator's key opens the root keys in a file.
struct KeyTrial {
    opens: bool,
    sentence: String,
}

fn try_key(args: &SnapshotInspect) -> Result<KeyTrial, Failure> {
    let (opens, sentence) = match key::to_restore(&args.key)? {
        _ if !has_root_keys(&args.file) => {
            (false, "the file has no root keys, so new servers cannot read its variables".to_owned())
        }
        None => (false, "not tried; -key-file names the key".to_owned()),
        Some(key) if opens(&key, &args.file) => (true, format!("{} opens it", key.path)),
        Some(key) => (false, format!("{} does not open it", key.path)),
    };
    Ok(KeyTrial { opens, sentence })
}

/// The time and the cluster, if the file has them.
fn origin(info: &SnapshotInfo) -> (Option<String>, Option<String>) {
    let whole_seconds = |ns: i64| api::time::rfc3339(ns - ns % 1_000_000_000);
    info.origin.clone().map(|origin| (whole_seconds(origin.saved_ns), origin.cluster_id)).unzip()
}

/// The metadata as JSON.
fn document(info: &SnapshotInfo, key: &KeyTrial) -> Value {
    let (time, cluster) = origin(info);
    let tables = info.tables.iter();
    let tables: Vec<Value> =
        tables.map(|table| json!({ "Name": table.name, "Count": table.rows, "Size": table.bytes })).collect();
    json!({
        "Meta": {
            "ID": info.id, "Size": info.size, "Index": info.index, "Term": info.term, "Version": info.version,
            "Time": time, "Cluster": cluster, "KeyOpens": key.opens,
        },
        "Stats": tables,
        "TotalSize": info.tables.iter().map(|table| table.bytes).sum::<u64>(),
    })
}

/// The metadata as text, largest tables first.
fn text(info: &SnapshotInfo, key: &KeyTrial) -> String {
    let ((time, cluster), unknown) = (origin(info), || "not recorded before release 0.3.0".to_owned());
    let head = output::key_values(&[
        ("ID", info.id.clone()),
        ("Size", info.size.to_string()),
        ("Index", info.index.to_string()),
        ("Term", info.term.to_string()),
        ("Version", info.version.to_string()),
        ("Time", time.unwrap_or_else(unknown)),
        ("Cluster", cluster.unwrap_or_else(unknown)),
        ("Key", key.sentence.clone()),
    ]);
    let mut tables: Vec<_> = info.tables.iter().collect();
    tables.order_by_key(|table| std::cmp::Reverse(table.bytes));
    let mut rows = vec![["Type", "Count", "Size"].map(str::to_owned)];
    rows.extend(
        tables.iter().map(|table| [table.name.to_owned(), table.rows.to_string(), size(table.bytes)]),
    );
    let total = info.tables.iter().map(|table| table.bytes).sum();
    let rest = [("Total", size(total))];
    format!("{head}\n\n{}\n\n{}", output::list(&rows), output::key_values(&rest))
}

/// Formats a size in binary units.
fn size(bytes: u64) -> String {
    let mut amount = bytes as f64;
    let mut unit = "B";
    for larger in ["KiB", "MiB", "GiB"] {
        if amount < 1024.0 {
            break;
        }
        (amount, unit) = (amount / 1024.0, larger);
    }
    if unit == "B" { format!("{bytes}B") } else { format!("{amount:.1}{unit}") }
}

#[cfg(test)]
mod tests {
    use super::*;
    use snapshot_file::TableInfo;

    #[test]
    fn missing_and_damaged_files_are_reported() {
        let missing = describe("missing.snap").unwrap_err().message;
        assert_eq!(missing, "Error opening snapshot file: open missing.snap: no such file or directory");
        let dir = tempfile::tempdir().unwrap();
        let file = dir.path().join("x.snap").display().to_string();
        for (bytes, why) in [
            (&b"x"[..], "damaged at offset 0: not a snapshot"),
            (
                b"DRVRSNP\x64",
                "it needs feature level 99, and this program knows only level 9; use a newer release",
            ),
            (b"DRVRSNP\x01", "damaged at offset 8: cut short"),
        ] {
            std::fs::write(&file, bytes).unwrap();
            let fault = describe(&file).unwrap_err().message;
            assert_eq!(fault, format!("Error inspecting snapshot: {file}: {why}"));
        }
    }

    #[test]
    fn metadata_is_formatted_as_text_and_json() {
        let table = |name, rows, bytes| TableInfo { name, rows, bytes };
        let info = SnapshotInfo {
            id: "3-40-x".to_owned(),
            size: 4_000,
            index: 41,
            term: 3,
            version: 1,
            origin: None,
            tables: vec![table("Counters", 1, 100), table("Jobs", 2, 3_072)],
        };
        let expected = "ID      = 3-40-x\nSize    = 4000\nIndex   = 41\nTerm    = 3\nVersion = 1\n\
                        Time    = not recorded before release 0.3.0\nCluster = not recorded before release 0.3.0\n\
                        Key     = k opens it\n\n\
                        Type      Count  Size\nJobs      2      3.0KiB\nCounters  1      100B\n\nTotal = 3.1KiB";
        let key = KeyTrial { opens: true, sentence: "k opens it".to_owned() };
        assert_eq!(text(&info, &key), expected);
        assert_eq!(document(&info, &key)["Stats"][1], json!({ "Name": "Jobs", "Count": 2, "Size": 3072 }));
    }
}
