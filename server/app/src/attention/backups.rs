//! What would keep a backup from bringing the cluster back, and what a restore has failed to bring back.

use model::condition::{ConditionKind, Fault};
use proto::v1::BackupReport;

use crate::Attentions;
use crate::backups::notes::has_changed_key;

impl Attentions<'_> {
    /// The reason of each fault of the backups.
    pub fn backup_warnings(self) -> Vec<String> {
        self.backup_faults().into_iter().map(|fault| fault.reason).collect()
    }

    pub(crate) fn backup_faults(self) -> Vec<Fault> {
        let mut faults = Vec::new();
        let failure = self.app.servers().backup_failure();
        if !failure.is_empty() {
            let reason = format!("The last scheduled backup failed: {failure}.");
            faults.push(Fault { kind: ConditionKind::BackupFailed, reason });
        }
        if let count @ 1.. = self.app.backup_notes.report().unwrap_or_default().variables_without_key {
            let reason = format!(
                "The last backup lacks the root keys for {count} of its variables, so new servers could not read them. \
                 Set server.snapshot_key_file on every server, and save a new backup."
            );
            faults.push(Fault { kind: ConditionKind::NoRootKeys, reason });
        }
        faults.extend(of_keys(&self.backup_reports()));
        if let count @ 1.. = self.app.keys().unreadable_variables(&self.app.state()) {
            let reason = format!(
                "The root key is missing for {count} of the cluster's variables. Restore a backup with its key, copy the \
                 files of a former server's keystore directory to a new one's, or write those variables again."
            );
            faults.push(Fault { kind: ConditionKind::VariablesUnreadable, reason });
        }
        faults
    }

    /// The names and reports of the servers that answer. A silent one needs attention by itself.
    fn backup_reports(self) -> Vec<(String, BackupReport)> {
        let answering =
            self.app.raft.members().into_iter().filter(|member| self.app.servers().reachable(member.id));
        let reports = answering.filter_map(|member| {
            let is_own = member.id == self.app.raft.server_id();
            let report = if is_own {
                self.app.backup_notes.report()
            } else {
                self.app.servers().seen(member.id).condition.backups.clone()
            };
            Some((member.name, report?))
        });
        reports.collect()
    }
}

/// Any server may lead tomorrow, so the key of each counts.
fn of_keys(reports: &[(String, BackupReport)]) -> Vec<Fault> {
    let faults: Vec<_> = reports.iter().filter_map(|(name, report)| of_key(name, report)).collect();
    let differing =
        reports.iter().zip(reports.iter().skip(1)).find(|((_, one), (_, next))| one.key != next.key);
    match differing {
        Some(((one, _), (other, _))) if faults.is_empty() => {
            let reason = format!(
                "Servers {one} and {other} do not have the same key in server.snapshot_key_file, so no one key opens \
                 the backups of both. Give every server the same."
            );
            vec![Fault { kind: ConditionKind::KeysDiffer, reason }]
        }
        _ => faults,
    }
}

fn of_key(server: &str, report: &BackupReport) -> Option<Fault> {
    if !report.key_error.is_empty() {
        let reason = format!("Server {server} cannot save a backup: {}.", report.key_error);
        return Some(Fault { kind: ConditionKind::KeyUnreadable, reason });
    }
    has_changed_key(report).then(|| Fault {
        kind: ConditionKind::KeyChanged,
        reason: format!(
            "Server {server} has another key in server.snapshot_key_file than the one that was in use, so your copy \
             may not open its backups. Put that key back. Or give every server the new one, and confirm it with your \
             own copy: `drover operator snapshot save -key-file KEY FILE`."
        ),
    })
}
